// MkDocs' search reads base_url. It builds its index in the browser, so it is loaded only for those who search.
window.base_url = document.currentScript.dataset.base;
{
  const query = document.getElementById("mkdocs-search-query");
  query.addEventListener("focus", () => {
    const script = Object.assign(document.createElement("script"), { src: window.base_url + "/search/main.js" });
    // Once the index is there, the search asks the address for its first words. They are in the field instead.
    script.onload = () => { window.getSearchTermFromLocation = () => query.value; };
    document.head.append(script);
  }, { once: true });
}
// What scrolls can be reached by keyboard.
for (const wide of document.querySelectorAll("pre, table")) wide.tabIndex = 0;
