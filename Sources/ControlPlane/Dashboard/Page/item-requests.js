// Builds the DynamoDB requests with which the dashboard reads and writes items. Pure.

import {
  attributeOf, changedNames, isBase64, isNumber, namesOf, pick, typeOf,
} from "atoll/item-json.js";

export const typeNames = { S: "string", N: "number", B: "binary", BOOL: "boolean" };
export const keyOperators = ["=", "<", "<=", ">", ">=", "between", "begins with"];
export const filterOperators =
  ["=", "<>", "<", "<=", ">", ">=", "begins with", "contains", "exists", "does not exist"];
export const takesValue = (operator) => !operator.includes("exist");

/** Converts the text of a form field to a value of a scalar type. */
export function typedValue(name, type, text) {
  if (type === "S") return { S: text };
  const word = text.trim();
  if (type === "N" && isNumber(word)) return { N: word };
  if (type === "B" && isBase64(word)) return { B: word };
  if (type === "BOOL" && ["true", "false"].includes(word)) return { BOOL: word === "true" };
  const expected = { N: "a number", B: "Base64", BOOL: "true or false" }[type];
  throw new Error(`The value for ${name} must be ${expected}.`);
}

/**
 * Returns the operation and the input that read one page: a Query if there are key conditions,
 * otherwise a Scan. A condition is `{name, operator, type, text, upperText}`.
 */
export function pageRequest({ table, index, keys, filters, limit, isDescending }) {
  const [names, values] = [{}, {}];
  function add(placeholders, sign, content) {
    const placeholder = `${sign}p${Object.keys(placeholders).length}`;
    placeholders[placeholder] = content;
    return placeholder;
  }
  function expression({ name, operator, type, text, upperText }) {
    const path = add(names, "#", name);
    if (operator === "exists") return `attribute_exists(${path})`;
    if (operator === "does not exist") return `attribute_not_exists(${path})`;
    const operand = (content) => add(values, ":", typedValue(name, type, content));
    if (operator === "between") return `${path} BETWEEN ${operand(text)} AND ${operand(upperText)}`;
    if (!/^\w/.test(operator)) return `${path} ${operator} ${operand(text)}`;
    return `${operator.replace(" ", "_")}(${path}, ${operand(text)})`;
  }
  const input = { TableName: table, Limit: limit };
  if (index) input.IndexName = index;
  if (keys.length) input.KeyConditionExpression = keys.map(expression).join(" AND ");
  if (keys.length && isDescending) input.ScanIndexForward = false;
  if (filters.length) input.FilterExpression = filters.map(expression).join(" AND ");
  if (Object.keys(names).length) input.ExpressionAttributeNames = names;
  if (Object.keys(values).length) input.ExpressionAttributeValues = values;
  return [keys.length ? "Query" : "Scan", input];
}

/** The number of items that one request of a search examines. */
const searchLimit = 5000;

/**
 * Reads one page of at most `input.Limit` items with `call(input)`, and returns `{items, read, next}`. `read` is the
 * number of items examined, if known, and `next` is the position of the next page; the first page's is `{}`.
 *
 * A search sends requests until the page is full, the table ends, or `goOn(read, matched)` returns false.
 */
export async function readPage({ operation, input, keyNames, isSearch }, position, call, goOn) {
  const isStatement = operation === "ExecuteStatement";
  const [from, to] = isStatement ? ["NextToken", "NextToken"] : ["ExclusiveStartKey", "LastEvaluatedKey"];
  const items = [];
  let [{ start, skip = 0 }, read] = [position, 0];
  do {
    const page = await call({ ...input, ...isSearch && { Limit: searchLimit }, [from]: start });
    const [found, room] = [(page.Items ?? []).slice(skip), input.Limit - items.length];
    if (found.length > room) {
      items.push(...found.slice(0, room));
      // A token cannot name an item, so a statement repeats its request and skips the items that were shown.
      return { items, read: null, next: isStatement ? { start, skip: skip + room } : { start: pick(items.at(-1), keyNames) } };
    }
    items.push(...found);
    [start, skip, read] = [page[to], 0, isStatement ? null : read + page.ScannedCount];
  } while (isSearch && start && items.length < input.Limit && goOn(read, items.length));
  return { items, read, next: start && { start } };
}

// Writes use `Expected` and `AttributeUpdates`, because an expression holds only 4 KB, which is
// too little for an item with hundreds of attributes.

const expecting = (item, names) => Object.fromEntries(names.map((name) =>
  [name, attributeOf(item, name) ? { Value: item[name] } : { Exists: false }]));

/**
 * Returns the request that turns the item `before` (null: none) into `after`, or null if they are
 * equal. `keys` is the key schema, as `{name, type}`.
 *
 * The request fails if an attribute of either item has changed since `before` was read. It is an
 * update rather than a put, so it keeps attributes that another client has added.
 */
export function saveRequest(table, keys, before, after) {
  for (const { name, type } of keys) {
    const value = attributeOf(after, name);
    if (value && typeOf(value) === type) continue;
    throw new Error(`The item needs the key attribute ${name}, of type ${typeNames[type]}.`);
  }
  const keyNames = keys.map(({ name }) => name);
  if (!before) {
    return ["PutItem", { TableName: table, Item: after, Expected: expecting(null, keyNames) }];
  }
  const changed = changedNames(before, after);
  const changedKey = changed.find((name) => keyNames.includes(name));
  if (changedKey) {
    throw new Error(`The key attribute ${changedKey} cannot change. Create a new item instead.`);
  }
  const updates = changed.map((name) =>
    [name, attributeOf(after, name) ? { Action: "PUT", Value: after[name] } : { Action: "DELETE" }]);
  return changed.length ? ["UpdateItem", {
    TableName: table, Key: pick(before, keyNames), AttributeUpdates: Object.fromEntries(updates),
    Expected: expecting(before, namesOf([before, after])),
  }] : null;
}

/** Returns the request that deletes an item unless one of its attributes has changed. */
export const deleteRequest = (table, key, item) =>
  ["DeleteItem", { TableName: table, Key: key, Expected: expecting(item, Object.keys(item)) }];

/** Applies the changes from `before` to `after` to the item `current`. */
export function merge(before, after, current) {
  const changed = changedNames(before, after);
  const removed = changed.filter((name) => !attributeOf(after, name));
  const merged = { ...current, ...pick(after, changed) };
  return pick(merged, Object.keys(merged).filter((name) => !removed.includes(name)));
}
