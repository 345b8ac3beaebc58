// A booking on the calendar can be dragged to another time, and stretched at its end. Both open the
// form that a click leads to as well.
'use strict';

// In the form the end follows the start, so that a move keeps the length.
document.addEventListener('input', ({ target: start }) => {
  if (!start.matches('#move #start') || !start.value) return;
  const end = start.form.elements.end, before = start.dataset.before ?? start.defaultValue;
  start.dataset.before = start.value;
  const moved = new Date(Date.parse(end.value + 'Z') + Date.parse(start.value + 'Z') - Date.parse(before + 'Z'));
  if (!isNaN(moved)) end.value = moved.toISOString().slice(0, 16);
}, true);

const calendar = document.querySelector('.calendar');
if (calendar) {
  const { from, until, snap, here } = calendar.dataset; // times are in seconds
  const label = document.querySelector('output.dragged'), dialog = document.querySelector('dialog.move');
  const words = new Intl.DateTimeFormat('en-GB', { weekday: 'short', day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit' });
  const day = 86400, quarter = 900;
  let drag = null;

  // later keeps the time of day over whole days, also where clocks change.
  const later = (seconds, by) => {
    const t = new Date(seconds * 1000), days = Math.trunc(by / day);
    t.setDate(t.getDate() + days);
    return new Date(+t + (by - days * day) * 1000);
  };

  const putBack = () => {
    label.hidden = true;
    if (!drag) return;
    drag.bar.style.transform = drag.box.style.transform = drag.box.style.width = drag.box.style.height = '';
    drag.bar.classList.remove('held');
    drag = null;
  };

  calendar.addEventListener('dragstart', (e) => e.preventDefault());
  calendar.addEventListener('pointerdown', (e) => {
    const bar = e.target.closest('svg a[data-start]'), stretch = e.target.matches('.edge');
    if (!bar || e.button !== 0 || e.pointerType === 'touch' || !(stretch || bar.dataset.moves)) return;
    const box = bar.querySelector('div') ?? e.target; // a layer of the chart has no box that could grow: its edge moves
    drag = { bar, box, stretch, size: box.getBoundingClientRect(), x: e.clientX, y: e.clientY, by: 0 };
  });

  window.addEventListener('pointermove', (e) => {
    if (!drag || drag.dropped) return;
    const { bar, box, stretch, size } = drag, { start, end } = bar.dataset;
    const chart = bar.closest('svg'), wide = (chart.ownerSVGElement ?? chart).clientWidth;
    const across = wide / (until - from), down = chart.dataset.hour / 3600; // pixels a second
    const snapped = (pixels, scale, step) => Math.round(pixels / scale / step) * step;
    let right = down && stretch ? 0 : snapped(e.clientX - drag.x, across, down ? day : snap);
    let below = down ? snapped(e.clientY - drag.y, down, quarter) : 0;
    if (stretch && right + below <= start - end) return; // it would end before it begins
    drag.by = right + below;
    right *= across * (chart.viewBox.baseVal?.width / wide || 1); // in the units of the drawing
    below = below && below * down;
    if (!stretch) bar.style.transform = `translate(${right}px, ${below}px)`;
    else if (box instanceof SVGElement) box.style.transform = `translateX(${right}px)`;
    else if (down) box.style.height = size.height + below + 'px';
    else box.style.width = Math.max(size.width + right, 4) + 'px';
    bar.classList.add('held');
    drag.start = later(start, stretch ? 0 : drag.by);
    drag.end = later(end, drag.by);
    label.textContent = words.formatRange(drag.start, drag.end);
    label.hidden = false;
    label.style.left = Math.max(0, Math.min(e.clientX + 12, innerWidth - label.offsetWidth - 24)) + 'px';
    label.style.top = e.clientY - 44 + 'px';
  });

  window.addEventListener('pointerup', async () => {
    if (!drag || drag.dropped) return;
    if (!drag.by) return putBack();
    drag.dropped = label.hidden = true;
    const to = new URL(drag.bar.href.baseVal, location);
    to.search = new URLSearchParams({ start: drag.start.toISOString(), end: drag.end.toISOString(), back: here });
    const text = await fetch(to).then((answer) => answer.text(), () => '');
    const form = new DOMParser().parseFromString(text, 'text/html').getElementById('move');
    if (!form) return location.assign(to); // that page says what is wrong
    dialog.replaceChildren(form);
    htmx.process(dialog);
    dialog.showModal();
  });

  // The click that ends a drag leads nowhere.
  calendar.addEventListener('click', (e) => { if (drag?.dropped) e.preventDefault(); });
  window.addEventListener('keydown', (e) => { if (e.key === 'Escape') putBack(); });
  dialog.addEventListener('close', putBack);
  dialog.addEventListener('click', (e) => {
    if (!e.target.matches('.back')) return;
    e.preventDefault();
    dialog.close();
  });
}
