// Turns a logged request into a fault for requests like it, and into the equivalent command. Pure.

const singleWrites = ["PutItem", "UpdateItem", "DeleteItem"];
const statements = ["ExecuteStatement", "BatchExecuteStatement", "ExecuteTransaction"];
const transactions = ["TransactWriteItems", "TransactGetItems", "ExecuteTransaction"];
const pagedReads = ["Query", "Scan", "ExecuteStatement"];
const plainReads = [...pagedReads, "GetItem", "BatchGetItem", "BatchExecuteStatement"];

// If the log does not say whether a PartiQL request writes, it may do either.
const mayWrite = ({ operation, isWrite }) => statements.includes(operation) ? isWrite !== false
  : [...singleWrites, "BatchWriteItem", "TransactWriteItems"].includes(operation);
const mayBeStale = ({ operation, isWrite, isConsistent }) =>
  plainReads.includes(operation) && !isWrite && !isConsistent;

/** The effects, each with when it applies. The conditions mirror `RequestEffect.objection`. */
const effects = [
  ["error", "The request fails with status 500, and has no effect.", () => true],
  ["throttle", "The request is throttled, and has no effect.", () => true],
  ["delay", "The response comes 1 s late.", () => true],
  ["lost-response", "The write is applied, but the client gets status 500.", mayWrite],
  ["late-write", "The client times out, and the write is applied after the next write to its item.", mayWrite],
  ["stale-read", "The read returns an earlier version.", mayBeStale],
  ["stale-index", "The index appears to be behind.", (request) => mayBeStale(request) && request.index],
  ["unprocessed", "Part of the batch is returned as unprocessed.",
    ({ operation }) => ["BatchGetItem", "BatchWriteItem"].includes(operation)],
  ["short-page", "The page ends after at most one item.",
    ({ operation, isWrite }) => pagedReads.includes(operation) && !isWrite],
  ["transaction-conflict", "The request conflicts with a transaction, and has no effect.",
    (request) => transactions.includes(request.operation) || mayWrite(request) && !request.operation.startsWith("Batch")],
  ["expired-iterator", "The shard iterator has expired.", ({ operation }) => operation === "GetRecords"],
];

/** Returns the effects that can apply to a request, as `{name, description}`. */
export const effectsFor = (request) =>
  effects.filter(([, , applies]) => applies(request)).map(([name, description]) => ({ name, description }));

/** Quotes a word for a shell. Control characters need the `$'…'` of bash and zsh. */
export function shellWord(word) {
  if (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word)) return word;
  const isControl = (character) => character < " " || character === "\x7f";
  if (![...word].some(isControl)) return `'${word.replaceAll("'", "'\\''")}'`;
  const escape = (character) => isControl(character) || "'\\!".includes(character)
    ? `\\x${character.charCodeAt(0).toString(16).padStart(2, "0")}` : character;
  return `$'${[...word].map(escape).join("")}'`;
}

/** Returns the command that injects a fault, given as the body of `POST /v1/faults`. */
export function faultCommand({ effect, operations, region, table, index, key, times, sharePpm }) {
  const options = {
    effect, operation: operations.join(","), region, table, index, key, times,
    share: sharePpm && `${sharePpm / 10_000}%`,
  };
  const words = Object.entries(options).filter(([, value]) => value).map(([name, value]) =>
    `--${name}${String(value).startsWith("-") ? "=" : " "}${shellWord(String(value))}`);
  return `atoll fault request ${words.join(" ")}`;
}
