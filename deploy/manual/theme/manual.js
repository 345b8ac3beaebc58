const base = new URL(document.currentScript.dataset.base + "/", location);
const field = document.getElementById("search");
const results = document.getElementById("results");
const excerptLength = 200;

function element(name, properties, ...children) {
  const made = Object.assign(document.createElement(name), properties);
  made.append(...children);
  return made;
}

function resultOf({ location, pageTitle, heading, text }) {
  const title = heading === pageTitle ? pageTitle : `${pageTitle} › ${heading}`;
  const excerpt = text.length > excerptLength ? text.slice(0, excerptLength).replace(/\s\S*$/, " …") : text;
  return element("article", {}, element("a", { href: new URL(location, base) }, title), element("p", {}, excerpt));
}

function showResults({ data: { question, found } }) {
  if (question !== field.value) return;
  results.dataset.question = question;
  results.replaceChildren(...found.map(resultOf));
  if (found.length === 0) results.append(element("p", {}, "Nothing was found."));
}

// The index is built in the browser, so it is loaded only for those who search.
let searcher;
function askSearcher() {
  searcher ??= Object.assign(new Worker(new URL("search.js", base)), { onmessage: showResults });
  searcher.postMessage({ question: field.value, from: location.href.slice(base.href.length) });
}
field.addEventListener("focus", askSearcher);
field.addEventListener("input", askSearcher);
results.addEventListener("click", event => { if (event.target.href) field.value = ""; });

// A host serves the manual beside its pages.
document.getElementById("portal").hidden = base.pathname !== "/manual/";

// On a narrow screen the list of pages would push the text down.
const sidebar = document.getElementById("sidebar");
const wide = matchMedia("(min-width: 52rem)");
wide.onchange = () => { sidebar.open = wide.matches; };
wide.onchange();
const here = sidebar.querySelector("[aria-current]");
if (here && wide.matches) sidebar.scrollTop = here.offsetTop - sidebar.clientHeight / 2;

// What scrolls can be reached by keyboard.
for (const scrolling of document.querySelectorAll("pre, table")) scrolling.tabIndex = 0;
