// Does what the query's `do` names, and reports the result.
const https = require("https");

const respond = (value) => ({ statusCode: 200, body: JSON.stringify(value) });

exports.handler = (event, context, callback) => {
  const action = event.queryStringParameters.do;
  if (action === "raise") throw new RangeError("too far");
  if (action === "crash") process.exit(3);
  if (action === "layer") callback(null, respond(require("/opt/nodejs/greeting").text));
  if (action === "fetch") {
    return fetch("https://service.invalid/").catch((error) => respond(error.cause.message));
  }
  if (action === "old-sdk") {
    // This SDK ignores the endpoint variables. The port and lookup keep a missed redirect local.
    const options = {
      host: `dynamodb.${process.env.AWS_REGION}.amazonaws.com`,
      port: 1,
      lookup: (host, settings, done) => done(new Error("not redirected")),
      method: "POST",
      headers: {
        "Authorization": "local",
        "Content-Type": "application/x-amz-json-1.0",
        "X-Amz-Target": "DynamoDB_20120810.ListTables",
      },
    };
    https.request(options, (response) => {
      response.on("data", (data) => callback(null, respond(JSON.parse(data))));
    }).on("error", callback).end("{}");
  }
  return undefined;
};
