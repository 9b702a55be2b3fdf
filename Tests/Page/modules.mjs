// The page's modules import each other by bare names, which a browser looks up in its import map. Here node does.

import { register } from "node:module";

const page = new URL("../../Sources/ControlPlane/Dashboard/Page/", import.meta.url);
register(`data:text/javascript,${encodeURIComponent(`
  export const resolve = (name, context, next) =>
    next(name.startsWith("atoll/") ? name.replace("atoll/", "${page}") : name, context);
  export const load = async (url, context, next) =>
    next(url, url.startsWith("${page}") ? { ...context, format: "module" } : context);
`)}`);
