const { client, TableName } = require("../database");

exports.changeEmail = async function changeEmail(id, email) {
  await client.put({ TableName, Item: { id, email } }).promise();
  // Bug: an eventually consistent read can miss the write above.
  return (await client.get({ TableName, Key: { id } }).promise()).Item;
};
