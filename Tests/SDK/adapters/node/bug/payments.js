const { client, TableName } = require("../database");

exports.recordPayment = async function recordPayment(id, invoice) {
  const { Item } = await client.get({ TableName, Key: { id }, ConsistentRead: true }).promise();
  if (Item) return;
  await client.put({ TableName, Item: { id, invoice } }).promise();
  // Bug: after a crash here, the next attempt returns early and the invoice stays unpaid.
  await client.put({ TableName, Item: { id: invoice, isPaid: true } }).promise();
};
