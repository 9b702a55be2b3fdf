// Converts items between DynamoDB JSON and plain JSON without loss, and compares them. Pure.
//
// Numbers stay text, because they have up to 38 digits. Plain JSON has no sets or binaries, so it
// tags them: {"$SS": ["a"]}, {"$NS": [1]}, {"$BS": ["AQ=="]}, {"$B": "AQ=="}. A map that would
// look like a tag is itself tagged with "$M".

const tags = ["$B", "$SS", "$NS", "$BS", "$M"];
const numberPattern = /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i;
const base64Pattern = /^[A-Za-z0-9+/]*={0,2}$/;
/** DynamoDB allows 32 levels, and a tag doubles a level. */
const depthMax = 70;

/** Returns an attribute or undefined, also for names such as `constructor`. */
export const attributeOf = (item, name) =>
  item && Object.hasOwn(item, name) ? item[name] : undefined;

export const typeOf = (value) => Object.keys(value)[0];
export const isNumber = (text) => numberPattern.test(text);
export const isBase64 = (text) => text.length % 4 === 0 && base64Pattern.test(text);

const mapValues = (map, change) =>
  Object.fromEntries(Object.entries(map).map(([name, value]) => [name, change(value, name)]));

/** Returns the attribute names of some items: those in `first`, then the others, sorted. */
export function namesOf(items, first = []) {
  const names = new Set(items.flatMap((item) => Object.keys(item ?? {})));
  return [...first.filter((name) => names.delete(name)), ...[...names].sort()];
}

export const pick = (item, names) => Object.fromEntries(
  names.filter((name) => attributeOf(item, name)).map((name) => [name, item[name]]));

// ---- Formatting ----

/** Formats a value as plain JSON: on one line, or on several if `indent` is a string. */
export function plainText(value, indent = null) {
  const type = typeOf(value);
  const content = value[type];
  const inner = indent === null ? null : `${indent}  `;
  const wrap = (open, parts, close) => indent === null || !parts.length
    ? open + parts.join(", ") + close
    : `${open}\n${inner}${parts.join(`,\n${inner}`)}\n${indent}${close}`;
  if (type === "N") return content;
  if (type === "NULL") return "null";
  if (type === "S" || type === "BOOL") return JSON.stringify(content);
  if (type === "B") return `{"$B": "${content}"}`;
  if (type === "L") return wrap("[", content.map((element) => plainText(element, inner)), "]");
  if (type !== "M") {
    const elements = type === "NS" ? content : content.map((text) => JSON.stringify(text));
    return `{"$${type}": [${elements.join(", ")}]}`;
  }
  const members = Object.entries(content)
    .map(([name, member]) => `${JSON.stringify(name)}: ${plainText(member, inner)}`);
  return tagOf(content) ? `{"$M": ${wrap("{", members, "}")}}` : wrap("{", members, "}");
}

function tagOf(map) {
  const names = Object.keys(map);
  return names.length === 1 && tags.includes(names[0]) ? names[0] : null;
}

/** Formats an item for the editor; `format` is "plain" or "dynamodb". */
export function itemText(item, format) {
  if (format === "plain") return plainText({ M: item }, "");
  const members = Object.entries(item).map(([name, value]) => {
    const line = JSON.stringify(value);
    const text = line.length <= 72 ? line : JSON.stringify(value, null, 2);
    return `  ${JSON.stringify(name)}: ${text.replaceAll("\n", "\n  ")}`;
  });
  return `{\n${members.join(",\n")}\n}`;
}

/** Cuts text to `most` UTF-16 units, never within a surrogate pair. */
export const shorten = (text, most) =>
  text.length <= most ? text : `${text.slice(0, most).replace(/[\ud800-\udbff]$/, "")}…`;

/** Formats a key for reading, such as `pk=cart#7, sk=1`. */
export const keyText = (key) => Object.entries(key)
  .map(([name, value]) => `${name}=${value.S ?? value.N ?? value.B ?? plainText(value)}`)
  .join(", ");

// ---- Parsing ----

/** Parses the editor's text into an item, or throws an error that names the problem. */
export function parseItem(text, format) {
  let json;
  try {
    json = JSON.parse(text);
  } catch (error) {
    throw new Error(`The item is not valid JSON: ${error.message}`);
  }
  const literal = parseLiteral(text);
  const item = literal.M && (format === "plain" ? untag(literal).M : json);
  if (!item) throw new Error('An item is a JSON object, such as {"pk": "a"}.');
  for (const [name, value] of Object.entries(item)) check(value, name);
  return item;
}

/** Converts valid JSON text to an attribute value, keeping every digit. */
function parseLiteral(text) {
  const tokens = text.match(/"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\]]|[^\s,:{}[\]"]+/g);
  let position = 0;
  function next(depth) {
    if (depth > depthMax) throw new Error("The item is nested too deeply; the limit is 32 levels.");
    const token = tokens[position++];
    if (token === "null") return { NULL: true };
    if (token === "true" || token === "false") return { BOOL: token === "true" };
    if (token !== "[" && token !== "{") return token[0] === '"' ? { S: JSON.parse(token) } : { N: token };
    const members = new Map();
    while (tokens[position] !== "]" && tokens[position] !== "}") {
      const name = token === "{" ? JSON.parse(tokens[position++]) : members.size;
      if (members.has(name)) throw new Error(`The name "${name}" appears twice; remove one.`);
      members.set(name, next(depth + 1));
    }
    position += 1;
    return token === "{" ? { M: Object.fromEntries(members) } : { L: [...members.values()] };
  }
  return next(0);
}

function untag(value) {
  if (value.L) return { L: value.L.map(untag) };
  if (!value.M) return value;
  const tag = tagOf(value.M);
  if (!tag) return { M: mapValues(value.M, untag) };
  const content = value.M[tag];
  if (tag === "$M") return { M: content.M && mapValues(content.M, untag) };
  if (tag === "$B") return { B: content.S };
  return { [tag.slice(1)]: content.L?.map((element) => tag === "$NS" ? element.N : element.S) };
}

const isText = (content) => typeof content === "string";
const isObject = (content) => Object(content) === content && !Array.isArray(content);
const isSetOf = (type) => (content) =>
  Array.isArray(content) && content.length > 0 && content.every(types[type][1]);
const types = {
  S: ["a string", isText],
  N: ["a number in quotes", (content) => isText(content) && isNumber(content)],
  B: ["a Base64 string", (content) => isText(content) && isBase64(content)],
  BOOL: ["true or false", (content) => typeof content === "boolean"],
  NULL: ["true", (content) => content === true],
  L: ["an array", Array.isArray],
  M: ["an object", isObject],
  SS: ["an array of one or more strings", isSetOf("S")],
  NS: ["an array of one or more numbers, quoted only in DynamoDB JSON", isSetOf("N")],
  BS: ["an array of one or more Base64 strings", isSetOf("B")],
};

function check(value, path) {
  const type = isObject(value) && Object.keys(value).length === 1 && typeOf(value);
  const [expected, isValid] = attributeOf(types, type) ?? [];
  if (!isValid) throw new Error(`${path} needs one type, such as {"S": "text"} or {"N": "1"}.`);
  if (!isValid(value[type])) throw new Error(`${path}: type ${type} takes ${expected}.`);
  for (const [name, member] of Object.entries(value.M ?? value.L ?? {})) {
    check(member, value.M ? `${path}.${name}` : `${path}[${name}]`);
  }
}

// ---- Comparing ----

function canonicalNumber(text) {
  const [, sign, whole, fraction = "", exponent = 0] = numberPattern.exec(text);
  const digits = (whole + fraction).replace(/^0+/, "");
  let length = digits.length;
  while (digits[length - 1] === "0") length -= 1;
  const power = Number(exponent) - fraction.length + digits.length - length;
  return length ? `${sign.replace("+", "")}${digits.slice(0, length)}e${power}` : "0";
}

function canonical(value) {
  const type = typeOf(value);
  const content = value[type];
  if (type === "N") return [type, canonicalNumber(content)];
  if (type === "NS") return [type, content.map(canonicalNumber).sort()];
  if (type === "SS" || type === "BS") return [type, [...content].sort()];
  if (type === "L") return [type, content.map(canonical)];
  if (type === "M") return [type, namesOf([content]).map((name) => [name, canonical(content[name])])];
  return [type, content];
}

/** Whether two values are equal for DynamoDB; undefined stands for a missing attribute. */
export const isSame = (a, b) =>
  a && b ? JSON.stringify(canonical(a)) === JSON.stringify(canonical(b)) : !a && !b;

/** Returns the names of the attributes in which two items differ; null stands for no item. */
export const changedNames = (a, b) =>
  namesOf([a, b]).filter((name) => !isSame(attributeOf(a, name), attributeOf(b, name)));
