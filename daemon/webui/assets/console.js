// The terminal of a node. Without this script the page shows the last lines as text.
import { openTerminal, sentence } from './terminal.js';

const el = (id) => document.getElementById(id);
const live = el('live'), people = el('people'), take = el('take'), lines = el('lines');

live.hidden = false;
el('log').hidden = true;
let socket, replay = false, tries = 0;
const { term, write } = openTerminal(() => (replay ? null : socket));

function show(state) {
  if (state.before) {
    // What was written before may ask the terminal questions. Nobody waits for the answers.
    replay = true;
    term.reset();
    term.write(state.before, () => { replay = false; });
  }
  const others = state.people.filter((p) => !p.you).map((p) => p.name);
  const typist = state.people.find((p) => p.types);
  const who = typist?.you ? 'You have the keyboard.' : typist ? `${typist.name} has the keyboard.` : 'Nobody has the keyboard: type, and it is yours.';
  const here = others.length ? ` Also here: ${others.join('; ')}.` : '';
  const node = state.off ? ' The node is off; this goes on when it runs.' : state.lost ? ' The node takes no input: what was typed last is lost.' : '';
  people.textContent = who + here + node;
  take.hidden = !typist || Boolean(typist.you);
}

function connect() {
  socket = new WebSocket(live.dataset.socket);
  socket.binaryType = 'arraybuffer';
  socket.onmessage = (e) => {
    tries = 0;
    if (typeof e.data === 'string') show(JSON.parse(e.data));
    else write(e.data);
  };
  socket.onclose = (e) => {
    take.hidden = true;
    const why = e.reason ? `${sentence(e.reason)} ` : '';
    if (e.code === 1008 || tries >= 5) { // 1008: this one may not be here any more
      people.textContent = `${why}The terminal has ended. Load the page again to see more.`;
      return;
    }
    people.textContent = `${why}Connecting again …`;
    setTimeout(connect, 500 * 2 ** tries++);
  };
}
connect();

// typeLines reports whether the node gets the lines. It does not while somebody else has the keyboard.
function typeLines(text) {
  if (socket.readyState !== WebSocket.OPEN) return false;
  if (!take.hidden) {
    take.focus();
    return false;
  }
  term.input(text.replace(/\n*$/, '\n').replaceAll('\n', '\r'));
  term.focus();
  return true;
}

take.addEventListener('click', () => { socket.send('{"type":true}'); term.focus(); });
el('size').addEventListener('click', () => typeLines(`stty cols ${term.cols} rows ${term.rows}`));
el('several').addEventListener('submit', (e) => {
  e.preventDefault();
  if (typeLines(lines.value)) lines.value = '';
});
