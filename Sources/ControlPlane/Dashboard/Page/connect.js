// On a cluster without tables: its endpoint, and snippets that connect a client to it.

import { make, put } from "atoll/elements.js";
import { apiToken } from "atoll/live.js";

const snippets = {
  "AWS CLI": (url, region) => `export AWS_ENDPOINT_URL_DYNAMODB=${url}
export AWS_ACCESS_KEY_ID=local AWS_SECRET_ACCESS_KEY=local
aws dynamodb list-tables --region ${region}`,
  Python: (url, region) => `import boto3
dynamodb = boto3.client("dynamodb", endpoint_url="${url}", region_name="${region}",
                        aws_access_key_id="local", aws_secret_access_key="local")
print(dynamodb.list_tables()["TableNames"])`,
  JavaScript: (url, region) => `import { DynamoDB } from "@aws-sdk/client-dynamodb";
const dynamodb = new DynamoDB({ endpoint: "${url}", region: "${region}",
  credentials: { accessKeyId: "local", secretAccessKey: "local" } });
console.log((await dynamodb.listTables({})).TableNames);`,
};

export function makeConnect(root, actions) {
  const [endpoint, code] = [make("code"), make("pre", { tabindex: 0 })];
  const client = make("select", { "aria-label": "Client", onchange: actions.redraw }, Object.keys(snippets).map((name) => make("option", {}, name)));
  // Browsers offer the clipboard only on loopback and over HTTPS.
  const copy = () => (navigator.clipboard?.writeText(code.textContent) ?? Promise.reject())
    .then(() => actions.say("Copied."), () => actions.say("The browser did not allow copying. Select the text instead.", true));
  root.append(
    make("div", { class: "head" }, make("h2", {}, "Connect your application"),
      make("span", { class: "tools" }, client, make("button", { type: "button", onclick: copy }, "Copy"))),
    make("p", {}, "The endpoint is ", endpoint, apiToken ? ", unless that port is published under another number" : "",
      ". A client's region selects the region that serves it."), code,
    make("p", { class: "soft" }, "If the topology requires TLS or checks signatures, use ", make("code", {}, "atoll exec -- COMMAND"),
      ", which sets the endpoint, certificate and keys."));
  let [url, isRequested] = [null, false];

  async function load() {
    isRequested = true;
    const status = await actions.request("GET", "/v1/status").catch(() => null);
    if (!status) return setTimeout(() => { isRequested = false; }, 1000);
    const host = apiToken ? `${location.protocol}//${location.hostname}` : "http://127.0.0.1";
    url = `${host}:${status.gateway.port}`;
    actions.redraw();
  }

  function draw(film, at, isLive) {
    const isEmpty = isLive && !film.experiment && ["absent", "making", "there"].includes(film.sample?.state);
    if (isEmpty && !isRequested) load();
    root.hidden = !isEmpty || !url;
    if (root.hidden) return;
    put(endpoint, url);
    put(code, snippets[client.value](url, film.regions[0].name));
  }
  return { draw };
}
