const { client, TableName } = require("../database");

exports.changeEmail = async function changeEmail(id, email) {
  await client.put({ TableName, Item: { id, email } }).promise();
  return (await client.get({ TableName, Key: { id }, ConsistentRead: true }).promise()).Item;
};
