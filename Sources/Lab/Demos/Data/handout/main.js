// Shows one view of the handout, and handles its buttons and keys.
import { RingFigure } from "atoll/ring-figure.js";
import { drawGrid } from "atoll/widgets.js";
import { makeOrderViews } from "handout/orders.js";
import { demos, diagram, list, make, paragraph, regionCards, selectDemo } from "handout/parts.js";

/** A presentation remote sends PageDown and PageUp. */
const directions = { ArrowRight: 1, PageDown: 1, " ": 1, ArrowLeft: -1, PageUp: -1 };
const [main, back, next, place, chooser] =
  ["main", "#back", "#next", "#place", "header select"].map((selector) => document.querySelector(selector));

function makeStepsView({ slides }) {
  let index = 0;
  const ownFigure = new RingFigure({ isDemo: true });
  function drawSlide(index, figure) {
    const { text, log, result, rows, table, ring } = slides[index];
    if (ring) {
      // The figure measures itself, so it draws once it is on the page.
      queueMicrotask(() => figure.draw(ring));
      return [paragraph("", text), paragraph("result", result), figure.box, list("log", log)];
    }
    return [
      paragraph("narration", text), rows.length > 0 && regionCards(rows),
      table.length > 0 ? make("div", { className: "table", tabIndex: 0 }, drawGrid(table))
        : slides.some(({ events }) => events.length) &&
        diagram(slides.slice(0, index + 1).flatMap(({ events }) => events)),
      list("log", log), paragraph("result", result),
    ];
  }
  return {
    name: "Steps", draw: () => drawSlide(index, ownFigure),
    print: () => slides.map((_, place) => [
      make("h2", {}, `Step ${place + 1} of ${slides.length}`),
      ...drawSlide(place, new RingFigure({ isDemo: true })),
    ]),
    hasNext: true, place: () => `${index + 1} of ${slides.length}`,
    canMove: (direction) => index + direction in slides, move: (direction) => index += direction,
  };
}

const views = demos.flatMap((demo) => {
  selectDemo(demo);
  return [demo.slides.length && makeStepsView(demo), demo.orders && makeOrderViews(show)]
    .flat().filter(Boolean).map((view) => Object.assign(view, { demo }));
});
const tabs = views.map((view) => make("button", { onclick: () => show(view) }, view.name));
const firstViewOf = (index) => views.find(({ demo }) => demo === demos[index]);
/** The last step of one demo leads to the next demo, and the first step back to the previous one. */
const neighborOf = (view, direction) => view.hasNext && firstViewOf(demos.indexOf(view.demo) + direction);
let current;

function show(view) {
  current = view;
  selectDemo(view.demo);
  document.title = document.querySelector("h1").textContent = view.demo.title;
  chooser.value = demos.indexOf(view.demo);
  const ownCount = views.filter(({ demo }) => demo === view.demo).length;
  tabs.forEach((tab, index) => tab.hidden = ownCount === 1 || views[index].demo !== view.demo);
  main.replaceChildren(...view.draw().filter(Boolean));
  main.querySelector(".space-time")?.scrollTo(1e6, 0);
  tabs.forEach((tab, index) => tab.ariaPressed = views[index] === view);
  // Disabling a button would drop the keyboard focus.
  back.ariaDisabled = !view.canMove(-1) && !neighborOf(view, -1);
  next.ariaDisabled = !view.canMove(1) && !neighborOf(view, 1);
  next.hidden = !view.hasNext;
  place.textContent = view.place();
  scrollTo(0, 0);
}

function move(direction) {
  if (current.canMove(direction)) current.move(direction);
  else if (neighborOf(current, direction)) current = neighborOf(current, direction);
  else return;
  show(current);
}

addEventListener("keydown", (event) => {
  const { key, target } = event;
  const owner = target.closest(key === " " ? "button, select" : ".space-time");
  const isTaken = target === chooser || owner && (key === " " || owner.scrollWidth > owner.clientWidth);
  if (event.ctrlKey || event.metaKey || event.altKey || isTaken) return;
  const choices = [...main.querySelectorAll("button")];
  const step = { ArrowDown: 1, ArrowUp: -1 }[key];
  if (step && choices.length) choices.at((choices.indexOf(target) + step) % choices.length).focus();
  else if (key in directions) move(directions[key]);
  else return;
  event.preventDefault();
});
/** Fills the part of the page that replaces the current view on paper. */
function setPrinting(isOn) {
  const pages = (isOn ? views : []).flatMap((view, index) => {
    selectDemo(view.demo);
    const title = demos.length > 1 && views[index - 1]?.demo !== view.demo && make("h1", {}, view.demo.title);
    return (view.print?.() ?? []).map((page, place) => make("section", {}, place === 0 && title, page));
  });
  selectDemo(current.demo);
  document.getElementById("paper").replaceChildren(...pages);
}

addEventListener("beforeprint", () => setPrinting(true));
addEventListener("afterprint", () => setPrinting(false));
matchMedia("print").addEventListener("change", ({ matches }) => setPrinting(matches));
back.onclick = () => move(-1);
next.onclick = () => move(1);
chooser.append(...demos.map(({ title }, index) => make("option", { value: index }, `${index + 1}. ${title}`)));
chooser.onchange = () => show(firstViewOf(chooser.value));
chooser.hidden = demos.length === 1;
document.getElementById("modes").append(...tabs);
show(views[0]);
