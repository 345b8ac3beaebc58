// The search of the manual, in a worker. It ranks sections with lunr, and answers with the best section of each page.
importScripts("search/lunr.js");

const pagesShown = 12;
const forContributors = /^(CONTRIBUTING|docs\/(design\/|developing))/;

// ownWords has the manual's words for what people call otherwise.
const ownWords = {
  host: "server machine",
  upgrade: "update",
  end: "delete terminate",
  gpu: "graphics cuda nvidia",
  wait: "pending stuck queued",
  lost: "broken dead died crashed",
};

// weightOf prefers the pages that tell people what to do.
function weightOf(page) {
  if (/^docs\/howto\/troubleshooting/.test(page)) return 1.5;
  if (/^docs\/(howto|tutorial)\//.test(page)) return 1;
  return /^(CHANGELOG|docs\/(reference\/cli|figures))/.test(page) ? 0.4 : 0.7;
}

// MkDocs lists each page, and then its sections. The first section is the page's own heading.
async function readSections() {
  const { docs } = await (await fetch("search/search_index.json")).json();
  const titles = new Map(docs.filter(d => !d.location.includes("#")).map(d => [d.location, d.title]));
  return docs.filter(d => d.location.includes("#")).map(d => {
    const page = d.location.split("#")[0];
    return { location: d.location, page, pageTitle: titles.get(page), heading: d.title, text: d.text };
  });
}

function buildIndex(sections) {
  return lunr(function () {
    this.field("heading", { boost: 4 });
    this.field("pageTitle", { boost: 2 });
    this.field("text");
    sections.forEach((section, id) => this.add({ id, ...section }, { boost: weightOf(section.page) }));
  });
}

const ready = readSections().then(sections => ({ sections, index: buildIndex(sections) }));

// meaningsOf returns the terms of the index that a word of a question may mean.
function meaningsOf(index, word) {
  const own = Object.keys(ownWords).filter(key => ownWords[key].split(" ").includes(word));
  return [word, ...own].flatMap(meaning => index.pipeline.runString(meaning));
}

// What people type is words, never lunr's syntax. A section that has more of them comes before one that repeats a single word.
function findSections(index, question) {
  const words = lunr.tokenizer(question).map(lunr.trimmer).filter(lunr.stopWordFilter).map(String).filter(Boolean);
  const meanings = words.map(word => meaningsOf(index, word));
  let hits = index.query(query => query.term(meanings.flat(), { usePipeline: false }));
  if (hits.length === 0 && words.length > 0) {
    hits = index.query(query => query.term(words.at(-1), { wildcard: lunr.Query.wildcard.TRAILING, usePipeline: false }));
  }
  const wordsIn = hit => meanings.filter(terms => terms.some(term => term in hit.matchData.metadata)).length;
  const rank = hit => hit.score * Math.max(1, wordsIn(hit));
  return hits.sort((a, b) => rank(b) - rank(a));
}

onmessage = async ({ data: { question, from } }) => {
  const { sections, index } = await ready;
  const best = new Map();
  for (const hit of findSections(index, question)) {
    const section = sections[hit.ref];
    const hidden = forContributors.test(section.page) && !forContributors.test(from);
    if (!hidden && !best.has(section.page)) best.set(section.page, section);
  }
  postMessage({ question, found: [...best.values()].slice(0, pagesShown) });
};
