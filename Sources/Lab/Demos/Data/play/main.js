// Connects the views of the page to its session.

import { makeActions } from "play/actions.js";
import { makeControls } from "play/controls.js";
import { makeFutures } from "play/futures.js";
import { makeHistory, makeMessageList } from "play/history.js";
import { makeLessons } from "play/lessons.js";
import { makePanels } from "play/panels.js";
import { Session } from "play/session.js";
import { Stage } from "play/stage.js";

const part = (name) => document.getElementById(`play-${name}`);

function select(choice) {
  if (choice.message) {
    session.selection.message = choice.message;
    return session.pause();
  }
  session.selection = choice;
  session.view.region = choice.region;
  session.draw();
  return session.refresh();
}

const stage = new Stage(part("stage"), select);
const session = new Session({
  draw: () => views.forEach((draw) => draw(session)),
  animate: (...stretch) => stage.animate(...stretch),
});
const compare = makeFutures(part("futures"), session);
const views = [
  makeControls(part("controls"), session), makeLessons(part("lessons"), session, compare), (state) => stage.draw(state),
  makeActions(part("actions"), session), makePanels(part("panels"), session), makeHistory(part("history"), session, compare),
  makeMessageList(part("messages"), session),
];
session.refresh().then(() => {
  if (!session.frame) part("controls").append(session.problem);
});
