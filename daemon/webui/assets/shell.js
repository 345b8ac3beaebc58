// A person's own shell.
import { openTerminal, sentence } from './terminal.js';

const el = (id) => document.getElementById(id);
const address = el('shell').dataset.socket, connection = el('connection'), ended = el('ended');
const exited = 1000; // a host closes with this code when the shell has exited

el('shell').hidden = connection.hidden = false;
let socket;
const { term, write } = openTerminal(() => socket);

function state(kind, text) {
  connection.className = `state ${kind}`;
  connection.textContent = text;
}

function tellSize() {
  if (socket.readyState === WebSocket.OPEN) socket.send(JSON.stringify({ columns: term.cols, rows: term.rows }));
}

// A browser hides why a websocket was refused. The same address tells it to a plain request.
async function refusal() {
  try {
    const problem = await (await fetch(address, { headers: { Accept: 'application/problem+json' } })).json();
    return problem.status === 426 ? '' : `${problem.detail} ${problem.next ?? ''}`;
  } catch {
    return 'This site does not answer. Check your network.';
  }
}

function connect() {
  let opened = false;
  ended.hidden = true;
  state('warn', 'Connecting');
  socket = new WebSocket(`${address}&columns=${term.cols}&rows=${term.rows}`);
  socket.binaryType = 'arraybuffer';
  socket.onopen = () => {
    opened = true;
    state('good', 'Connected');
    tellSize();
  };
  socket.onmessage = (e) => write(e.data);
  socket.onclose = async (e) => {
    const show = (why) => { el('why').textContent = why; };
    show(sentence(e.reason) || (opened ? 'The connection was lost.' : 'The terminal could not be opened.'));
    state(e.code === exited ? '' : 'bad', 'Ended');
    ended.className = e.code === exited ? 'notice' : 'notice warn';
    ended.hidden = false;
    // A frontend may have killed the shell because the account was removed.
    const why = await refusal();
    if (why && e.target === socket) show(why);
  };
}
connect();
term.onResize(tellSize);

el('again').addEventListener('click', () => {
  // The last program may have left modes behind. What it wrote stays, unless it had the whole screen.
  if (term.buffer.active.type === 'alternate') term.reset();
  else term.write('\x1b[!p\x1b[?1000l\r\n');
  connect();
  term.focus();
});

// Safari lays its on-screen keyboard over the page, and does not make the page smaller.
visualViewport.addEventListener('resize', () => {
  const covered = visualViewport.scale === 1 && visualViewport.height < innerHeight - 1;
  document.body.style.height = covered ? `${visualViewport.height}px` : '';
  if (covered) scrollTo(0, 0);
});
