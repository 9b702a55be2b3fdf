// Changes that travel from region to region: as many as arrived, a larger dot for ten, a hundred, a thousand.

import { pointOn } from "atoll/layout.js";

const sizes = [[1000, 5.5], [100, 4], [10, 2.8], [1, 1.8]];
const travel = 1100;
const frame = 40;

export function makeDots(canvas) {
  const pen = canvas.getContext("2d");
  const calm = matchMedia("(prefers-reduced-motion: reduce)");
  let dots = [];
  let drawnAt = 0;
  let request = null;

  /** Spreads a second's changes over a second. */
  function send(route, count, colour) {
    if (calm.matches || document.hidden || route.length < 2) return;
    const radii = sizes.flatMap(([size, radius]) => Array(Math.floor(count / size) % 10).fill(radius));
    const now = performance.now();
    radii.forEach((radius, i) => dots.push({ route, colour, radius, from: now + i / radii.length * 1000 }));
    request ??= requestAnimationFrame(move);
  }

  function move(now) {
    request = dots.length ? requestAnimationFrame(move) : null;
    if (now - drawnAt < frame && dots.length) return;
    drawnAt = now;
    dots = dots.filter(({ from }) => now < from + travel);
    const scale = canvas.width / canvas.clientWidth;
    pen.setTransform(scale, 0, 0, scale, 0, 0);
    pen.clearRect(0, 0, canvas.clientWidth, canvas.clientHeight);
    for (const dot of dots) if (now >= dot.from) drawDot(dot, (now - dot.from) / travel);
  }

  function drawDot({ route, colour, radius }, part) {
    const [x, y] = pointOn(route, part);
    pen.fillStyle = colour;
    pen.beginPath();
    pen.arc(x, y, radius, 0, 2 * Math.PI);
    pen.fill();
  }

  function clear() {
    dots = [];
  }
  return { send, clear };
}
