/** One node's actors in the order in which a command passes them, with the load and the queues of each. */
import { type ComponentChild, h } from "preact";
import { useState } from "preact/hooks";
import {
  busiestActor,
  busiestThread,
  fullestMailbox,
  type Named,
  namedShare,
  percent,
} from "../../cluster/status/bottleneck.ts";
import type { ClusterView, NodeView, Work } from "./cluster-view.ts";

/** From this share on, a thread or a queue is close to its limit. */
const highShare = 0.8;

/** Shows the leader until another node is chosen. */
export function Pipeline({ view }: { readonly view: ClusterView }): ComponentChild {
  const [chosenId, choose] = useState<number>();
  // Only its own operator sees the status of another organisation's node.
  const nodes = view.nodes.filter(({ role }) => role !== "up");
  const node = nodes.find(({ id }) => id === chosenId) ?? nodes.find(({ id }) => id === view.leader?.id) ?? nodes[0];
  if (node === undefined) return null;
  const onChange = (event: { readonly currentTarget: HTMLSelectElement }): void =>
    choose(Number(event.currentTarget.value));
  return h(
    "section",
    { class: "panel pipeline", "aria-labelledby": "pipeline-title" },
    h(
      "header",
      null,
      h("h2", { id: "pipeline-title" }, "Actors"),
      h(
        "select",
        { "aria-label": "Node whose actors are shown", value: node.id, onChange },
        nodes.map(({ id, name }) => h("option", { key: id, value: id }, name)),
      ),
      h("p", { class: "bottleneck" }, summaryOf(node)),
    ),
    node.work !== undefined && [stages(node.work), threads(node.work)],
  );
}

function summaryOf({ name, role, work }: NodeView): string {
  if (work === undefined)
    return `${name} ${role === "down" || role === "busy" ? "does not answer" : "runs no commands now"}.`;
  const mailbox = `Fullest mailbox: ${namedShare(fullestMailbox(work))}.`;
  const age =
    role === "busy"
      ? "Older figures, since the node is slow to answer."
      : `In the last ${Math.round(work.load.seconds)} s.`;
  const actor = `Busiest actor: ${namedShare(busiestActor(work))}.`;
  return `Busiest thread: ${namedShare(busiestThread(work))}. ${actor} ${mailbox} ${age}`;
}

/** An actor's mailbox has the actor's name. The names of its further queues begin with it, as in "receiver lane votes". */
function stages(work: Work): ComponentChild {
  const queues = Object.entries(work.load.mailboxes);
  const actors = Map.groupBy(queues, ([name]) => name.split(" ", 1).join());
  const items = [...actors].map(([actor, own]) => {
    const load = work.load.actors[actor];
    return h(
      "li",
      { key: actor },
      h("h3", null, actor),
      load && h("small", null, `on thread ${load.thread}`),
      load && gauge({ name: "busy", share: load.busy }, `${actor} busy`),
      own.map(([queue, share]) => gauge({ name: queue.slice(actor.length + 1) || "mailbox", share }, `${queue} queue`)),
    );
  });
  return h("ol", { class: "stages", "aria-label": "Actors" }, items);
}

function threads({ load }: Work): ComponentChild {
  const items = Object.entries(load.threads).map(([name, share]) =>
    h("li", { key: name }, gauge({ name, share }, `thread ${name} busy`)),
  );
  return [h("h3", null, "Threads"), h("ul", { class: "threads", "aria-label": "Threads" }, items)];
}

function gauge({ name, share }: Named, label: string): ComponentChild {
  return h(
    "p",
    { class: share >= highShare ? "gauge high" : "gauge" },
    h("span", null, name),
    h("b", null, percent(share)),
    h("meter", { value: share, "aria-label": label }),
  );
}
