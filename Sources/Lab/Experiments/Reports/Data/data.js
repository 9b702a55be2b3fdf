// The report that the page shows.

export const source = document.getElementById("report").textContent;
export const whole = JSON.parse(source);
// A report of both consistency modes contains two reports; report.html#strong selects one.
export const report = whole.kinds?.find((one) => location.hash === `#${one.consistency.kind}`) ?? whole;
if (whole.kinds) addEventListener("hashchange", () => { scrollTo(0, 0); location.reload(); });
