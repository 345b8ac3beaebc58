// What saves steps on every page. No page needs it to be read, or to send a form.
'use strict';

// Pages show times in this zone from the next request on.
{
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  if (zone && !document.cookie.includes('__Host-vcn-zone=' + encodeURIComponent(zone))) {
    document.cookie = '__Host-vcn-zone=' + encodeURIComponent(zone) + '; path=/; max-age=31536000; samesite=lax; secure';
    const kept = document.cookie.includes('__Host-vcn-zone=');
    if (kept && !document.querySelector('form[data-submit]') && document.querySelector('nav, time')) location.reload();
  }
}

// A form that has nothing to fill in sends itself.
document.querySelector('form[data-submit]')?.requestSubmit();

document.addEventListener('click', async (e) => {
  const button = e.target.closest('[data-copy]');
  if (!button) return;
  await navigator.clipboard.writeText(button.dataset.copy);
  const was = button.textContent;
  button.textContent = 'Copied';
  setTimeout(() => { button.textContent = was; }, 1500);
});

// The switch for the lines of vcnctl is remembered.
{
  const commands = document.getElementById('commands');
  if (commands) {
    commands.checked = localStorage.commands === 'true';
    commands.addEventListener('change', () => { localStorage.commands = commands.checked; });
  }
}

// A menu closes by a click elsewhere, or by Escape.
const closeMenus = (but) => document.querySelectorAll('.menu[open]').forEach((m) => { m.open = m.contains(but); });
document.addEventListener('click', (e) => closeMenus(e.target));
document.addEventListener('keydown', (e) => {
  if (e.key !== 'Escape') return;
  e.target.closest('.menu[open]')?.querySelector('summary').focus();
  closeMenus(null);
});

// A proposed package takes the place of the word that was begun.
document.addEventListener('click', (e) => {
  const proposal = e.target.closest('[data-completes]');
  if (!proposal) return;
  const field = proposal.closest('.field').querySelector('input');
  field.value = field.value.replace(/[^\s,]*$/, proposal.dataset.completes + ' ');
  proposal.parentElement.replaceChildren();
  field.focus();
  field.dispatchEvent(new Event('input', { bubbles: true }));
});

// A page that follows events says when it does not, and whether the login is the reason.
const trouble = document.getElementById('trouble');
const expired = document.getElementById('expired');
document.addEventListener('htmx:sse:error', () => { trouble.hidden = false; });
document.addEventListener('htmx:sse:before:message', () => { expired.hidden = trouble.hidden = true; });
document.addEventListener('stale', () => { trouble.hidden = false; });
document.addEventListener('expired', () => { expired.hidden = false; });

// A private key must not leave the browser.
document.addEventListener('input', async ({target: field}) => {
  if (!field.matches('[data-public-key]')) return;
  const text = field.files ? await field.files[0]?.slice(0, 4096).text() ?? '' : field.value;
  const isPrivate = /PRIVATE KEY|PuTTY-User-Key-File/.test(text);
  field.setCustomValidity(isPrivate ? 'This is your private key, which stays with you. Take the file that ends in .pub.' : '');
  if (isPrivate) field.reportValidity();
});
