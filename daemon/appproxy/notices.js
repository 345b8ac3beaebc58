// Shows the notices of the cluster above a web application.
(() => {
  const everyMilliseconds = 15000;
  const instant = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(Z|[+-]\d\d:\d\d)/g;
  const timeLeft = / ends in \w+,/; // it was true when the notice was written
  const localTime = (text) => new Date(text).toLocaleString([], { dateStyle: "medium", timeStyle: "short" });
  let shown = "";

  function element(tag, properties, style) {
    const made = Object.assign(document.createElement(tag), properties);
    made.style.cssText = style;
    return made;
  }

  // A notice that was closed stays closed until its text changes.
  function show(text, moreTime) {
    if (text === shown) return;
    shown = text;
    document.getElementById("vcn-notices")?.remove();
    if (!text) return;
    const bar = element("div", { id: "vcn-notices", role: "alert", textContent: text.replace(timeLeft, " ends").replace(instant, localTime) },
      `position: fixed; inset: auto 1rem 2.5rem; z-index: 100000; max-width: 44rem; margin: auto; padding: .7rem 1rem; border-radius: .4rem;
      border-left: 4px solid; background: #fdf0d5; color: #7a4b00; font: 15px/1.6 system-ui, sans-serif; box-shadow: 0 6px 24px #0005`);
    const action = "margin-left: 1rem; padding: 0; border: 0; background: none; color: inherit; font: inherit; font-weight: 600; text-decoration: underline; cursor: pointer; white-space: nowrap";
    if (moreTime) bar.append(element("a", { href: moreTime, target: "_blank", rel: "noopener", textContent: "Extend" }, action));
    bar.append(element("button", { textContent: "Close", onclick: () => bar.remove() }, action));
    document.body.append(bar);
  }

  // Each request counts as use of the cluster, so a hidden tab sends none.
  async function update() {
    if (document.hidden) return;
    const answer = await fetch("/.vcn/notices").catch(() => null);
    if (answer?.ok) {
      const notices = await answer.json();
      show((notices.Texts ?? []).join(" "), notices.MoreTime);
    } else if (answer?.status === 409 || answer?.status === 403) {
      show("The cluster has stopped, or your access has ended. Nothing more can be saved: copy what you need from this page.");
    }
  }

  document.addEventListener("visibilitychange", update);
  setInterval(update, everyMilliseconds);
  update();
})();
