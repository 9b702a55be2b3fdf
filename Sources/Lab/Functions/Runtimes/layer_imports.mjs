// Resolves a Node.js function's imports in its layers, which Lambda unpacks into /opt.
import { existsSync } from "node:fs";
import { pathToFileURL } from "node:url";

const list = (name) => (process.env[name] || "").split(":").filter(Boolean);

export async function resolve(specifier, context, next) {
  if (specifier.startsWith("/opt/")) {
    const ends = [specifier.slice(4), specifier.replace(/^\/opt\/nodejs/, "")];
    const found = list("ATOLL_LAYERS")
      .flatMap((layer) => ends.map((end) => layer + end))
      .find(existsSync);
    if (found) return next(pathToFileURL(found).href, context);
  }
  try {
    return await next(specifier, context);
  } catch (error) {
    if (error.code !== "ERR_MODULE_NOT_FOUND" || /^[./]/.test(specifier)) throw error;
    for (const folder of list("NODE_PATH")) {
      try {
        return await next(specifier, { ...context, parentURL: pathToFileURL(folder).href });
      } catch {
        // The next layer may have the package.
      }
    }
    throw error;
  }
}
