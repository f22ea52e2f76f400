/** The environment of nodes, gateways and verbs that must not give up on each other, however slow the machine is. */
export const patient = { JUNO_CONSENSUS_TIMEOUT_SCALE: "30", JUNO_CLIENT_TIMEOUT_SCALE: "30" } as const;
