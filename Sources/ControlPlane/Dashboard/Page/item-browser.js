// Reads a table one page at a time: with a form for Scan and Query, or with a PartiQL statement.

import { make } from "atoll/elements.js";
import { countText } from "atoll/film.js";
import { attributeOf, keyText, namesOf, pick, plainText, shorten } from "atoll/item-json.js";
import { filterOperators, keyOperators, pageRequest, readPage, takesValue, typeNames } from "atoll/item-requests.js";
import {
  button, callDynamoDB, field, headRow, makeRenderer, report, scrollBox, select, setOptions,
  submitOnControlEnter, textInput,
} from "atoll/widgets.js";
import { plural } from "atoll/words.js";

const columnsMax = 16;
const cellLengthMax = 80;
const filtersMax = 8;
const statementLimit = 100;

/** Returns the form for Scan and Query, with its results. `context` is the table's page. */
export function makeItemBrowser(context) {
  const source = select([], { onchange() { makeKeyFields(); run(); } });
  const limit = select([25, 100, 500], { onchange: run });
  const keyFields = make("div", { class: "data-keys" });
  const filterList = make("div");
  const addFilter = button("Add filter", onAddFilter);
  const results = makeResults(context, "Items");
  const box = make("div", {}, make("form", { onsubmit(event) { event.preventDefault(); run(); } },
    make("div", { class: "data-form" }, field("Read from", source), keyFields), filterList,
    make("div", { class: "data-form" }, make("button", { class: "primary" }, "Run"), addFilter,
      field("Page size", limit))), results.box);
  let [filters, keyForm] = [[], null];

  const schema = () => context.table.indexes.find(({ name }) => name === source.value) ?? context.table;

  function makeKeyFields() {
    keyForm = makeKeyForm(schema());
    keyFields.replaceChildren(...keyForm.fields);
  }

  function onAddFilter() {
    const filter = makeFilter(() => {
      filters = filters.filter((other) => other !== filter);
      filter.box.remove();
      addFilter.hidden = false;
      addFilter.focus();
    });
    filters.push(filter);
    filterList.append(filter.box);
    filter.box.querySelector("input").focus();
    addFilter.hidden = filters.length >= filtersMax;
  }

  function run() {
    try {
      const [operation, input] = pageRequest({
        table: context.table.name, index: source.value, limit: Number(limit.value), ...keyForm.read(),
        filters: filters.map(({ read }) => read()).filter(({ name }) => name),
      });
      const columns = context.keysOf(schema());
      const keyNames = [...context.keys, ...columns].map(({ name }) => name);
      results.start({ operation, input, columns, keyNames, isSearch: "FilterExpression" in input });
    } catch (error) {
      results.fail(error);
    }
  }

  function update() {
    const chosen = source.value;
    setOptions(source, [["", "the table"], ...context.table.indexes.filter(({ kind }) => kind !== "vector").map(({ name }) => [name, `index ${name}`])]);
    if (!keyForm || source.value !== chosen) makeKeyFields();
  }
  return { box, update, reload: () => results.reload() || run() };
}

/** Returns the fields for the key conditions. Of an index's several sort keys, only the first has one. */
function makeKeyForm({ partitionKey, morePartitionKeys = [], sortKey }) {
  const partition = [partitionKey, ...morePartitionKeys]
    .map((key) => ({ key, input: textInput({ placeholder: "any (Scan)" }) }));
  const [lower, upper] = [textInput({ placeholder: "any" }), textInput()];
  const upperField = field("and", upper);
  const operator = select(keyOperators.filter((name) => name !== "begins with" || sortKey?.type !== "N"),
    { onchange() { upperField.hidden = operator.value !== "between"; } });
  const order = select(["ascending", "descending"]);
  upperField.hidden = true;
  const fields = [...partition.map(({ key, input }) => field(`Partition key ${key.name}`, input)), ...sortKey ? [
    field("Condition", operator), field(`Sort key ${sortKey.name}`, lower), upperField, field("Order", order),
  ] : []];

  function read() {
    const isDescending = order.value === "descending";
    if (operator.value === "between" && !lower.value !== !upper.value) {
      throw new Error(`The condition "between" needs two values for ${sortKey.name}.`);
    }
    const keys = [
      ...partition.map(({ key, input }) => ({ ...key, operator: "=", text: input.value })),
      { ...sortKey, operator: operator.value, text: lower.value, upperText: upper.value },
    ].filter(({ text }) => text);
    const empty = partition.find(({ input }) => !input.value);
    if (empty && (keys.length || isDescending)) {
      throw new Error(`A Query needs a value for ${empty.key.name}. Enter one, or clear the other key fields to scan.`);
    }
    return { keys, isDescending };
  }
  return { fields, read };
}

function makeFilter(remove) {
  const [name, value, type] = [textInput(), textInput(), select(Object.entries(typeNames))];
  const operands = [field("Type", type), field("Value", value)];
  const operator = select(filterOperators,
    { onchange() { for (const operand of operands) operand.hidden = !takesValue(operator.value); } });
  return {
    box: make("div", { class: "data-form", role: "group", "aria-label": "Filter" },
      field("Attribute", name), field("Operator", operator), operands, button("Remove", remove)),
    read: () => ({ name: name.value, operator: operator.value, type: type.value, text: value.value }),
  };
}

/** Returns the PartiQL console, with its results. */
export function makeStatementConsole(context) {
  const text = make("textarea", { rows: 3, spellcheck: "false", maxlength: 8192 }, `SELECT * FROM "${context.table.name}"`);
  const results = makeResults(context, "Results");

  async function onsubmit(event) {
    event.preventDefault();
    const statement = text.value;
    const code = statement.replace(/^(\s|--.*|\/\*[^]*?\*\/)*/, "");
    const isRead = /^select\b/i.test(code);
    // A row opens an item of this table, so the rows of another table must not.
    const from = code.match(/\bfrom\s+(?:"([^"]+)"|(\w+))/i);
    await results.start({
      operation: "ExecuteStatement", input: { Statement: statement, ...isRead && { Limit: statementLimit } },
      columns: context.keys, isWrite: !isRead, isSearch: isRead && /\bwhere\b/i.test(code),
      isForeign: isRead && (from?.[1] ?? from?.[2]) !== context.table.name,
    });
    if (!isRead) context.didWrite();
  }
  const form = make("form", { onsubmit, onkeydown: submitOnControlEnter }, field("Statement", text),
    make("div", { class: "data-form" }, make("button", { class: "primary" }, "Run"),
      make("small", {}, "Ctrl+Enter runs it. Strings take 'single quotes'.")));
  return { box: make("div", {}, form, results.box) };
}

/** Returns a pager and a table of items. A query is what `readPage` takes, with the `columns` to show first. */
function makeResults(context, label) {
  const status = make("p", { role: "status" });
  const previous = button("Previous", () => turn(previous, cursors.slice(0, -1)));
  const next = button("Next", () => turn(next, [...cursors, nextCursor]));
  const pager = make("div", { class: "data-actions", hidden: true }, previous, next);
  const stop = button("Stop", () => { isStopped = true; }, { hidden: true });
  const table = make("table", { class: "data-grid data-items" });
  const scroll = scrollBox(label, table);
  const render = makeRenderer(table, ({ items, query }) => itemRows(context, items, query));
  const box = make("div", {}, make("div", { class: "data-pager", tabindex: -1 }, status, stop, pager), scroll);
  let [query, region, cursors, nextCursor, generation, isStopped] = [null, null, [], undefined, 0, false];
  scroll.hidden = true;

  // The buttons are not `disabled`, which would take their focus.
  const turn = (control, pages) => control.ariaDisabled !== "true" && !box.ariaBusy && load(pages);

  async function load(pages, isReload = false) {
    const own = ++generation;
    const { operation, isWrite } = query;
    [box.ariaBusy, isStopped] = ["true", false];
    function goOn(read, matched) {
      if (own !== generation || isStopped || !box.isConnected) return false;
      stop.hidden = false;
      report(status, `Searching in ${region}: ${read === null ? "" : `${countText(read)} read, `}${matched} matched …`);
      return true;
    }
    report(status, `Running in ${region} …`);
    try {
      const call = (input) => callDynamoDB(context.actions, region, operation, input);
      const { items, read, next: position } = await readPage(query, pages.at(-1) ?? {}, call, goOn);
      if (own !== generation) return;
      [cursors, nextCursor] = [pages, position];
      finish();
      [previous.ariaDisabled, next.ariaDisabled] = [String(!pages.length), String(!nextCursor)];
      [pager.hidden, scroll.hidden] = [!pages.length && !nextCursor, !items.length];
      render({ items, query });
      // Reading the same page again keeps the scroll position.
      if (!isReload) scroll.scrollTop = 0;
      const count = read > items.length
        ? `${items.length} of ${plural(read, "item")} matched` : plural(items.length, "item");
      const rest = nextCursor ? " More may follow." : pages.length ? " This is the last page." : "";
      const name = operation === "ExecuteStatement" ? "SELECT" : operation;
      report(status, isWrite ? `The statement succeeded in ${region}.`
        : `${name} in ${region}, page ${pages.length + 1}: ${count}.${rest}`);
    } catch (error) {
      if (own === generation) fail(error);
    }
  }

  function finish() {
    if (document.activeElement === stop) stop.parentElement.focus();
    [box.ariaBusy, stop.hidden] = [null, true];
  }

  function fail(error) {
    generation += 1;
    finish();
    scroll.hidden = pager.hidden = true;
    report(status, error.message, true);
  }

  function start(newQuery) {
    [query, region, cursors] = [newQuery, context.region, []];
    return load([]);
  }

  /** Reads the page again, or the first page if the region has changed. Null: nothing has run. */
  const reload = () => query && (region === context.region ? load(cursors, true) : start(query));
  return { box, start, fail, reload };
}

function itemRows(context, items, { columns, isForeign }) {
  const keyNames = context.keys.map(({ name }) => name);
  const names = namesOf(items, [...keyNames, ...columns.map(({ name }) => name)]);
  const shown = names.slice(0, columnsMax);
  const more = names.length - shown.length;
  const text = (value) => value ? shorten(value.S || plainText(value), cellLengthMax) : "";
  const rows = items.map((item) => {
    const key = pick(item, keyNames);
    const cells = shown.map((name) => attributeOf(item, name))
      .map((value) => make("td", { class: value?.S ? null : "data-typed" }, text(value)));
    if (!isForeign && Object.keys(key).length === keyNames.length) {
      cells[0].replaceChildren(button(cells[0].textContent, () => context.open(key),
        { class: "plain", "aria-label": `Open ${shorten(keyText(key), 200)}`, "data-id": JSON.stringify(key) }));
    }
    return make("tr", {}, cells, more > 0 && make("td", {}, "…"));
  });
  const labels = shown.map((name) => shorten(name, cellLengthMax));
  return [headRow(more > 0 ? [...labels, `${more} more`] : labels), make("tbody", {}, rows)];
}
