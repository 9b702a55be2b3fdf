// Writes the PartiQL that the page suggests for the selected item. Keys and names stay text in it.

const quote = (text, mark) => mark + text.replaceAll(mark, mark + mark) + mark;
/** DynamoDB reserves many words, and only a name in double quotes is certain to be none of them. */
const name = (text) => ["id", "hits", "pages"].includes(text) ? text : quote(text, '"');
const literal = (value) => value.N ?? quote(value.S, "'");

/** Returns the statements for an item `{TableName, Key}`, whose numeric attribute is `counter`. */
export function suggestStatements({ TableName, Key }, counter = "hits") {
  const [table, number, keys] = [name(TableName), name(counter), Object.entries(Key)];
  const where = keys.map(([key, value]) => `${name(key)} = ${literal(value)}`).join(" AND ");
  const otherKey = keys.map(([key, { N }]) => `${quote(key, "'")}: ${N ? Number(N) + 1 : "'new'"}`).join(", ");
  return {
    "Add 1": `UPDATE ${table} SET ${number} = ${number} + 1 WHERE ${where}`,
    Read: `SELECT * FROM ${table} WHERE ${where}`,
    Delete: `DELETE FROM ${table} WHERE ${where}`,
    "New item": `INSERT INTO ${table} VALUE {${otherKey}, ${quote(counter, "'")}: 0}`,
  };
}

/** Returns the fault that kills the leader of an item's partition. */
export function killLeader({ TableName, Key }, region) {
  const [[key, value]] = Object.entries(Key);
  return `kill leader --table ${TableName} --key ${key}=${value.S ?? value.N} --region ${region}`;
}
