const { client, TableName } = require("../database");

exports.book = async function book(id, guest) {
  const { Item } = await client.get({ TableName, Key: { id }, ConsistentRead: true }).promise();
  if (Item) return false;
  // Bug: another guest can book the seat after the check above.
  await client.put({ TableName, Item: { id, guest } }).promise();
  return true;
};
