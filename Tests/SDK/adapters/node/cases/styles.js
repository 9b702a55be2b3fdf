// The ways to write an asynchronous function. Each sends two requests.
const { client, TableName } = require("../database");

const request = { TableName, Key: { id: "any" } };
const read = () => client.get(request).promise();

exports.awaiting = async (value) => {
  await read();
  await read();
  return value;
};

exports.chaining = (value) => read().then(read).then(() => value);

exports.parallel = async (value) => {
  await Promise.all([1, 2].map(read));
  return value;
};

exports.callback = (done) => client.get(request, () => client.get(request, done));

exports.raising = async () => {
  await exports.awaiting();
  throw new RangeError("sold out");
};
