// Saves steps in the forms that book: it puts files into their fields, and keeps what was typed.
// The forms work without it.
'use strict';
{
  const form = document.getElementById('reserve');
  const changed = (field) => field.dispatchEvent(new Event('input', { bubbles: true }));
  const unfold = (field) => { const fold = field.closest('details'); if (fold) fold.open = true; };

  // The answer follows the fields already, so Enter has nothing to send.
  document.getElementById('check').addEventListener('click', (e) => {
    e.preventDefault();
    document.getElementById('answer').scrollIntoView({ block: 'nearest' });
  });

  // What was typed stays in this tab, for the way back and for the way through the login.
  const draft = 'draft of ' + form.getAttribute('action');
  const fields = () => [...form.elements].filter((f) => f.id && f.name && !['file', 'submit'].includes(f.type));
  const property = (f) => ['checkbox', 'radio'].includes(f.type) ? 'checked' : 'value';
  const keep = () => sessionStorage.setItem(draft, JSON.stringify({
    search: location.search, values: Object.fromEntries(fields().map((f) => [f.id, f[property(f)]])),
  }));
  const was = JSON.parse(sessionStorage.getItem(draft));
  const back = performance.getEntriesByType('navigation')[0]?.type === 'back_forward' && was?.search === location.search;
  if (was && (back || new URLSearchParams(location.search).has('resume'))) {
    // The fields that correct a list come with the first answer, which replaces these.
    for (const [id, value] of Object.entries(was.values)) {
      const name = /^(column|header)-/.exec(id)?.[1];
      if (name && !document.getElementById(id)) document.getElementById('listed').append(Object.assign(document.createElement('input'), { type: 'hidden', name, value }));
    }
    for (const f of fields().filter((f) => f.id in was.values && f[property(f)] !== was.values[f.id])) {
      f[property(f)] = was.values[f.id];
      unfold(f);
    }
  }
  form.addEventListener('input', keep);
  form.addEventListener('submit', keep);

  const showSoftware = () => { document.getElementById('chosen')?.replaceChildren(new FormData(form).getAll('rolls').filter(Boolean).join(', ')); };
  form.addEventListener('change', showSoftware);
  showSoftware();

  // Another project has other volumes to choose from.
  form.querySelector('select[name=project]')?.addEventListener('change', (e) => { location.search = new URLSearchParams({ project: e.target.value }); });

  // A first date says its weekday, and another weekday moves the date on.
  const { first, weekday, key } = form.elements;
  const dayOf = (date) => date.getUTCDay() || 7; // as the options are counted
  first?.addEventListener('input', () => { if (first.valueAsDate) weekday.selectedIndex = dayOf(first.valueAsDate); });
  weekday?.addEventListener('input', () => {
    if (first.valueAsDate && weekday.value) first.stepUp((weekday.selectedIndex - dayOf(first.valueAsDate) + 7) % 7);
  });

  const tell = (field, text) => {
    let note = field.parentElement.querySelector('.read');
    if (!note) {
      note = document.createElement('span');
      note.className = 'read';
      note.role = 'status';
      field.after(note);
    }
    note.textContent = text;
  };

  // A private key must not leave the browser.
  const isPrivate = (text) => /PRIVATE KEY|PuTTY-User-Key-File/.test(text);
  const privateNote = 'This is your private key, which stays with you. Take the file that ends in .pub.';
  if (key) {
    key.addEventListener('input', () => { if (isPrivate(key.value)) { key.value = ''; tell(key, privateNote); } });
    // A public key is no secret. It is kept for one token only: whoever logs in with another one
    // must not let somebody else in by accident.
    const kept = 'key of ' + form.dataset.who;
    if (!key.value && !form.elements.again) key.value = localStorage.getItem(kept) ?? '';
    if (key.value) unfold(key);
    form.addEventListener('submit', () => localStorage.setItem(kept, key.value.trim()));
  }

  // Hosts read the file: lists come in many encodings.
  const take = async (field, file) => {
    if (isPrivate(await file.slice(0, 4096).text())) return tell(field, privateNote);
    const answer = await fetch('/reserve/list', { method: 'POST', body: file }).then((a) => a.json()).catch(() => null);
    if (answer?.Text && field.name === 'people') document.getElementById('columns')?.remove(); // they were another list's
    field.value = answer?.Text || field.value;
    tell(field, answer ? answer.Note || `This is the text of ${file.name}.` : 'The file could not be sent. Your login may have ended, or the file is too large: save a workbook with pictures as CSV.');
    changed(field);
  };

  for (const place of form.querySelectorAll('[data-drop]')) {
    const field = form.elements[place.dataset.drop];
    const input = place.querySelector('input[type=file]');
    input.addEventListener('change', async () => {
      if (input.files.length) await take(field, input.files[0]);
      input.value = '';
    });
    // The answer must not send the file before the script has looked at it.
    input.addEventListener('input', (e) => e.stopPropagation());
    place.addEventListener('dragover', (e) => { e.preventDefault(); place.classList.add('over'); });
    place.addEventListener('dragleave', () => place.classList.remove('over'));
    place.addEventListener('drop', (e) => {
      place.classList.remove('over');
      if (!e.dataTransfer.files.length) return;
      e.preventDefault();
      take(field, e.dataTransfer.files[0]);
    });
  }
}
