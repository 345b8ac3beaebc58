// The screen and keyboard that the shell of a person and the console of a node share.
import { Terminal } from './xterm.mjs';

// xterm writes its styles into elements and attributes of its own, which the page's content
// policy refuses. Style sheets and properties that a script sets are allowed, and do the same.
const create = document.createElement.bind(document);
document.createElement = (tag, options) => {
  const made = create(tag === 'style' ? 'template' : tag, options); // even an empty style is refused
  if (tag === 'style') {
    const sheet = new CSSStyleSheet();
    document.adoptedStyleSheets.push(sheet);
    Object.defineProperty(made, 'textContent', { set: (text) => sheet.replaceSync(text) });
  } else if (tag === 'span') {
    made.setAttribute = (name, value) => {
      if (name === 'style') made.style.cssText = value;
      else Element.prototype.setAttribute.call(made, name, value);
    };
  }
  return made;
};

const bytes = new TextEncoder();
const messageMax = 32 << 10; // bytes; a host takes twice as much
const backlogMax = 2 << 20; // bytes; more than the scrollback holds
const scrollBarWidth = 14;
const sizeMax = 1000;

// openTerminal shows a terminal in #terminal. What is typed goes to the websocket that socket returns.
export function openTerminal(socket) {
  const place = document.querySelector('#terminal > div');
  const term = new Terminal({
    scrollback: 5000, fontFamily: 'ui-monospace, monospace', minimumContrastRatio: 4.5, screenReaderMode: true,
    theme: { background: '#12171d', foreground: '#e8edf2', cursor: '#86bdf5' },
  });
  term.open(place);
  // The way out for people without a mouse: the browser moves the focus.
  term.attachCustomKeyEventHandler((e) => !(e.key === 'Tab' && e.shiftKey));
  followSize(term, place);
  takeInsertedText(term);
  scrollByTouch(term, place);

  function send(data) {
    const to = socket();
    if (to?.readyState !== WebSocket.OPEN) return;
    for (let at = 0; at < data.length; at += messageMax) to.send(data.subarray(at, at + messageMax));
  }
  const withControl = keyRow(term);
  term.onData((text) => send(bytes.encode(withControl(text))));
  term.onBinary((text) => send(Uint8Array.from(text, (c) => c.charCodeAt(0))));
  term.focus();
  return { term, write: writer(term) };
}

function followSize(term, place) {
  function fit() {
    term.options.fontSize = place.clientWidth < 600 ? 13 : 15;
    const { offsetWidth: width, offsetHeight: height } = place.querySelector('.xterm-screen');
    const count = (room, cell) => Math.max(2, Math.min(sizeMax, Math.floor(room / cell)));
    if (width && height) term.resize(count(place.clientWidth - scrollBarWidth, width / term.cols), count(place.clientHeight, height / term.rows));
  }
  fit();
  new ResizeObserver(fit).observe(place);
}

// On-screen keyboards, dictation and pickers insert text without key events. xterm drops that while it
// serves screen readers. It does take text that follows a key, and compositions.
function takeInsertedText(term) {
  const field = term.textarea;
  let keyed = false;
  field.addEventListener('keydown', (e) => { keyed = e.keyCode === 229 || e.key.length === 1 || e.key === 'Backspace' || e.key === 'Enter'; }, true);
  field.addEventListener('keypress', () => { keyed = true; }, true);
  for (const end of ['input', 'keyup', 'blur']) field.addEventListener(end, () => { keyed = false; }, true);
  field.addEventListener('beforeinput', (e) => {
    const text = { insertText: e.data, insertLineBreak: '\r', deleteContentBackward: '\x7f' }[e.inputType];
    if (keyed || e.isComposing || !text) return;
    e.preventDefault();
    term.input(text.replace(/\r?\n/g, '\r'));
  });
}

function scrollByTouch(term, place) {
  let y;
  place.addEventListener('touchstart', (e) => { y = e.touches[0].clientY; }, { passive: true });
  place.addEventListener('touchmove', (e) => {
    const row = place.clientHeight / term.rows, rows = Math.trunc((y - e.touches[0].clientY) / row);
    y -= rows * row;
    term.scrollLines(rows);
  }, { passive: true });
}

// keyRow makes the buttons of #keys type. It returns a function that applies their Ctrl to the next character.
function keyRow(term) {
  const row = document.getElementById('keys'), control = row.querySelector('[aria-pressed]');
  row.addEventListener('mousedown', (e) => e.preventDefault()); // the on-screen keyboard stays open
  row.addEventListener('click', ({ target: { dataset: { key } } }) => {
    if (key === 'Control') control.ariaPressed = control.ariaPressed !== 'true';
    else if (key) term.input({ Escape: '\x1b', Tab: '\t' }[key] ?? (term.modes.applicationCursorKeysMode ? '\x1bO' : '\x1b[') + key);
    term.focus();
  });
  return (text) => {
    if (control.ariaPressed !== 'true' || text.length !== 1) return text;
    control.ariaPressed = false;
    return /[ @-_a-z]/.test(text) ? String.fromCharCode(text.charCodeAt(0) & 31) : text;
  };
}

// A browser cannot slow a websocket down. If a program writes faster than xterm draws, the writer skips
// what would have scrolled away, so that Ctrl+C shows its effect at once.
function writer(term) {
  let backlog = [], size = 0, drawing = false;
  function draw() {
    const parts = backlog;
    [backlog, size, drawing] = [[], 0, parts.length > 0];
    parts.forEach((part, i) => term.write(part, i === parts.length - 1 ? draw : undefined));
  }
  return (data) => {
    backlog.push(new Uint8Array(data));
    for (size += data.byteLength; size > backlogMax;) size -= backlog.shift().length;
    if (!drawing) draw();
  };
}

// sentence makes a sentence of the reason with which a host has closed a websocket.
export const sentence = (text) => text && `${text[0].toUpperCase()}${text.slice(1)}.`;
