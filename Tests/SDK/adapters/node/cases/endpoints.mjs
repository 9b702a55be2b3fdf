// Prints the responses of hard-coded endpoints. The argument is the port of another server.
import { once } from "node:events";
import { createServer } from "node:http";
import AWS from "aws-sdk";

const host = `127.0.0.1:${process.argv[2]}`;
const list = (endpoint) => new AWS.DynamoDB({ endpoint }).listTables().promise();

async function post(target) {
  const headers = { "X-Amz-Target": target, "Content-Type": "application/x-amz-json-1.0" };
  return (await fetch(`http://${host}`, { method: "POST", headers, body: "{}" })).json();
}

const mock = createServer((_, response) => response.end('{"TableNames": ["mock"]}'));
await once(mock.listen(0, "127.0.0.1"), "listening");
const responses = {
  http: await list(`http://${host}`),
  https: await list(`https://${host}`),
  mock: await list(`http://127.0.0.1:${mock.address().port}`),
  fetch: await post("DynamoDB_20120810.ListTables"),
  other: await post("AmazonSQS.ListQueues"),
};
mock.close();
console.log(JSON.stringify(responses));
