/**
 * Calls of etcd's gRPC interface, without its HTTP/JSON gateway, which would cost etcd processor time.
 *
 * Field numbers are those of etcd's `rpc.proto`; calls follow the specification of gRPC over HTTP/2.
 */
import type { ClientHttp2Session, IncomingHttpHeaders } from "node:http2";
import { BinaryReader, BinaryWriter } from "@bufbuild/protobuf/wire";

export type Put = { readonly key: string; readonly value: string };

export type EtcdStatus = { readonly member: string /** "0" without a leader. */; readonly leader: string };

/** The tag of a field that holds bytes, text or a message. */
const tagOf = (field: number): number => (field << 3) | 2;

export const putPath = "/etcdserverpb.KV/Put";

/** Stores one key. */
export async function put(session: ClientHttp2Session, one: Put): Promise<void> {
  await call(session, putPath, encodePut(one));
}

/** Stores several different keys in one transaction. */
export async function putAll(session: ClientHttp2Session, puts: readonly Put[]): Promise<void> {
  await call(session, "/etcdserverpb.KV/Txn", encodeTransaction(puts));
}

/** Asks a member for its id, and for that of the leader it follows. */
export async function readEtcdStatus(session: ClientHttp2Session): Promise<EtcdStatus> {
  return decodeStatus(await call(session, "/etcdserverpb.Maintenance/Status", new Uint8Array()));
}

/** The number of writes that a member has applied, plus one: header = 1, with revision = 3. */
export async function readRevision(session: ClientHttp2Session): Promise<number> {
  const { header } = fieldsOf(await call(session, "/etcdserverpb.Maintenance/Status", new Uint8Array()), {
    1: "header",
  });
  return Number(fieldsOf(header instanceof Uint8Array ? header : new Uint8Array(), { 3: "revision" }).revision);
}

/** A `PutRequest`: key = 1, value = 2. */
export function encodePut({ key, value }: Put): Uint8Array<ArrayBuffer> {
  return new BinaryWriter().uint32(tagOf(1)).string(key).uint32(tagOf(2)).string(value).finish();
}

/** A `TxnRequest` without conditions: success = 2, each a `RequestOp` with request_put = 2. */
export function encodeTransaction(puts: readonly Put[]): Uint8Array<ArrayBuffer> {
  const writer = new BinaryWriter();
  for (const one of puts) writer.uint32(tagOf(2)).fork().uint32(tagOf(2)).bytes(encodePut(one)).join();
  return writer.finish();
}

/** Reads a `StatusResponse`: header = 1, with member_id = 2; leader = 4. */
export function decodeStatus(message: Uint8Array): EtcdStatus {
  const { header, leader } = fieldsOf(message, { 1: "header", 4: "leader" });
  const { member } = fieldsOf(header instanceof Uint8Array ? header : new Uint8Array(), { 2: "member" });
  return { member: String(member ?? 0), leader: String(leader ?? 0) };
}

/** The named fields of a message: bytes, or a whole number. */
function fieldsOf(message: Uint8Array, names: Readonly<Record<number, string>>): Record<string, unknown> {
  const reader = new BinaryReader(message);
  const fields: Record<string, unknown> = {};
  while (reader.pos < reader.len) {
    const [field, type] = reader.tag();
    const name = names[field];
    if (name === undefined) reader.skip(type, field);
    else fields[name] = type === 2 ? reader.bytes() : reader.uint64();
  }
  return fields;
}

const prefixBytes = 5;

/** Sends one message and returns the answer's; rejects unless the answer ends with the status 0. */
function call(session: ClientHttp2Session, path: string, message: Uint8Array): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const headers = { ":method": "POST", ":path": path, "content-type": "application/grpc", te: "trailers" };
    const stream = session.request(headers);
    const parts: Buffer[] = [];
    let end: IncomingHttpHeaders = {};
    // An answer without a message has its status in the headers, any other in the trailers.
    const readEnd = (received: IncomingHttpHeaders): void => {
      if (received["grpc-status"] !== undefined) end = received;
    };
    stream.on("response", readEnd).on("trailers", readEnd);
    stream.on("data", (part: Buffer) => parts.push(part));
    stream.once("error", reject);
    stream.once("close", () => {
      const { "grpc-status": status = "missing", "grpc-message": reason = "" } = end;
      if (status === "0") resolve(Buffer.concat(parts).subarray(prefixBytes));
      else reject(new Error(`etcd answered ${path} with status ${String(status)} ${String(reason)}`.trimEnd()));
    });
    stream.end(frameOf(message));
  });
}

/** The message after a byte for "not compressed" and its length. */
export function frameOf(message: Uint8Array): Buffer {
  const frame = Buffer.alloc(prefixBytes + message.length);
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, prefixBytes);
  return frame;
}
