// The dialogs that create, edit and delete an item.

import { make } from "atoll/elements.js";
import {
  attributeOf, changedNames, itemText, keyText, namesOf, parseItem, pick, plainText, shorten,
} from "atoll/item-json.js";
import { deleteRequest, merge, saveRequest } from "atoll/item-requests.js";
import { button, callDynamoDB, field, openDialog, report, select } from "atoll/widgets.js";

const conditionFailed = "ConditionalCheckFailedException";
const blanks = { S: { S: "" }, N: { N: "0" }, B: { B: "" } };
const formats = [["plain", "Plain JSON"], ["dynamodb", "DynamoDB JSON"]];
/** The format that the user chose last. */
let format = "plain";

/** Opens the editor for an item in a region, or for a new item if `original` is null. */
export function openEditor(context, region, original, initialKey = null) {
  const { actions, table, keys } = context;
  const keyNames = keys.map(({ name }) => name);
  const text = make("textarea", { rows: 14, spellcheck: "false", autofocus: true });
  const formatChoice = select(formats, { onchange: convert });
  const tagNote = make("small", {}, "Sets and binaries: ",
    make("code", {}, '{"$SS": ["a"]}, {"$NS": [1]}, {"$BS": ["AQ=="]}, {"$B": "AQ=="}'));
  const conflict = make("div", { class: "data-conflict", hidden: true });
  let before = original;
  display(original ?? initialKey ?? Object.fromEntries(keys.map(({ name, type }) => [name, blanks[type]])));
  const { status } = openDialog(actions, {
    title: `${original ? "Edit" : "Create"} an item of ${table.name} in ${region}`, action: "Save", submit,
    content: [field("Format", formatChoice), field("Item", text), tagNote, conflict],
  });

  function display(item) {
    text.value = itemText(pick(item, namesOf([item], keyNames)), format);
    [formatChoice.value, tagNote.hidden] = [format, format !== "plain"];
  }

  /** Replaces the editor's item by `change(item)`, unless its text is invalid. */
  function rewrite(change) {
    try {
      display(change(parseItem(text.value, format)));
      report(status, "");
    } catch (error) {
      formatChoice.value = format;
      report(status, error.message, true);
    }
  }

  function convert() {
    rewrite((item) => {
      format = formatChoice.value;
      return item;
    });
  }

  async function submit() {
    conflict.hidden = true;
    const item = parseItem(text.value, format);
    const request = saveRequest(table.name, keys, before, item);
    const key = pick(item, keyNames);
    if (!request) return null;
    await callDynamoDB(actions, region, ...request).catch(async (error) => {
      throw error.code === conditionFailed ? await explainConflict(key) : error;
    });
    actions.say(`Saved ${shorten(keyText(key), 80)} in ${region}.`);
    context.didWrite();
    return () => context.open(key);
  }

  /** Shows how the stored item differs from the one that was opened, and returns the error. */
  async function explainConflict(key) {
    if (!before) return new Error("An item with this key exists. Change the key, or edit that item.");
    const input = { TableName: table.name, Key: key, ConsistentRead: true };
    const { Item: current = null } = await callDynamoDB(actions, region, "GetItem", input);
    const valueText = (value) => value ? shorten(plainText(value), 120) : "missing";
    const changes = (current ? changedNames(before, current) : []).slice(0, 10).map((name) => make("li", {},
      make("b", {}, name), ` was ${valueText(attributeOf(before, name))} and is ${valueText(attributeOf(current, name))}`));
    const rebase = () => rewrite((item) => {
      const merged = current ? merge(before, item, current) : item;
      [before, conflict.hidden] = [current, true];
      text.focus();
      return merged;
    });
    conflict.replaceChildren(make("ul", {}, changes),
      button(current ? "Apply my changes to the current item" : "Continue as a new item", rebase));
    conflict.hidden = false;
    return new Error(`Not saved: the item was ${current ? "changed" : "deleted"} after you opened it.`);
  }
}

/** Opens the confirmation for deleting an item in a region. */
export function openDeletion(context, region, key, item) {
  const { actions, table } = context;
  async function submit() {
    await callDynamoDB(actions, region, ...deleteRequest(table.name, key, item)).catch((error) => {
      if (error.code !== conditionFailed) throw error;
      throw new Error("Not deleted: the item has changed. Cancel to see its current state.");
    });
    actions.say(`Deleted ${shorten(keyText(key), 80)} in ${region}.`);
    context.didWrite();
  }
  openDialog(actions, {
    title: `Delete this item of ${table.name} in ${region}?`, action: "Delete", isDestructive: true, submit,
    content: [make("p", {}, make("code", {}, shorten(keyText(key), 400))),
      table.replicas.length > 1 && make("p", {}, "The delete replicates to the table's other regions.")],
  });
}
