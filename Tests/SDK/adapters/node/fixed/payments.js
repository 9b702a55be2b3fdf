const { client, TableName } = require("../database");

exports.recordPayment = async function recordPayment(id, invoice) {
  await client.put({ TableName, Item: { id: invoice, isPaid: true } }).promise();
  await client.put({ TableName, Item: { id, invoice } }).promise();
};
