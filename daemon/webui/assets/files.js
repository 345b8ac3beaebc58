// Uploads of files and folders, which go on after a break. Without this script the form sends the files.
// They use the protocol tus. An upload is found again by its path, its size and a key, so the page keeps no state.
const form = document.getElementById('upload');
const atOnce = 3;
const sampleBytes = 64 << 10; // from each end of a file, for its key
const smallBytes = 128 << 10; // are sent with the request that begins the upload
const silenceMs = 75000; // after which a connection counts as dead
const refusalsMax = 12; // in a row, of a frontend that may come back
const transfers = new Set();
let running = 0;

function size(bytes) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  for (; bytes >= 1024 && units.length > 1; bytes /= 1024) units.shift();
  return `${+bytes.toFixed(1)} ${units[0]}`;
}

function span(seconds) {
  const minutes = Math.round(seconds / 60);
  if (seconds < 60) return `${Math.ceil(seconds)} s`;
  return minutes < 60 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}

// below extends the path in an address as text: the folder's name may be no UTF-8.
const below = (address, path) => address.replace(/[?&]path=[^&]*/, (folder) => `${folder}%2F${encodeURIComponent(path)}`);

// keyOf tells the versions of a file apart. A browser refuses to read a file that has changed since it was chosen.
async function keyOf(file) {
  const ends = await new Blob([file.slice(0, sampleBytes), file.slice(-sampleBytes)]).arrayBuffer();
  return `${file.lastModified}:${new Uint8Array(await crypto.subtle.digest('SHA-256', ends)).join('.')}`;
}

// ask makes a request. The status of its answer is 0 if the connection broke.
function ask(method, address, headers, body, signal, onSent) {
  return new Promise((resolve) => {
    const request = new XMLHttpRequest(), abort = () => request.abort();
    let silence = setTimeout(abort, silenceMs);
    request.open(method, address);
    if (body) headers['Content-Type'] = 'application/offset+octet-stream';
    for (const [name, value] of Object.entries({ ...headers, Accept: 'application/problem+json', 'Tus-Resumable': '1.0.0' })) request.setRequestHeader(name, value);
    request.responseType = 'json';
    request.upload.onprogress = (e) => {
      clearTimeout(silence);
      silence = setTimeout(abort, silenceMs);
      onSent(e.loaded);
    };
    request.onloadend = () => {
      clearTimeout(silence);
      signal.removeEventListener('abort', abort);
      resolve({ status: request.status, body: request.response, offset: Number(request.getResponseHeader('Upload-Offset')) });
    };
    signal.addEventListener('abort', abort);
    request.send(body);
    if (signal.aborted) abort();
  });
}

// pause waits, but not beyond a stop or the return of the network.
function pause(ms, signal) {
  return new Promise((resolve) => {
    const over = new AbortController(), end = () => { over.abort(); resolve(); };
    setTimeout(end, ms);
    signal.addEventListener('abort', end, { signal: over.signal });
    window.addEventListener('online', end, { signal: over.signal });
  });
}

const sentences = ({ status, body }) => (body?.detail ? `${body.detail} ${body.next ?? ''}` : `The upload was refused with status ${status}.`);

// A Transfer is one row of the list: a file, or a folder with all its files.
class Transfer {
  waiting = []; // items: {file, path, sent, replace}
  existing = []; // items whose names are taken
  active = new Set();
  totalBytes = 0;
  doneBytes = 0;
  files = 0;
  doneFiles = 0;

  constructor(name) {
    this.row = document.getElementById('upload-row').content.firstElementChild.cloneNode(true);
    this.part('.name').textContent = name;
    this.part('.cancel').onclick = () => this.stop('Stopped. What has arrived is kept.');
    document.getElementById('uploads').append(this.row);
    this.show('', 'Reading');
    this.part('.cancel').hidden = true;
  }

  part(selector) { return this.row.querySelector(selector); }

  show(kind, text, next) {
    this.row.className = kind;
    if (this.part('.doing').textContent !== text) this.part('.doing').textContent = text;
    for (const busy of ['progress', '.figures', '.cancel']) this.part(busy).hidden = kind !== '';
    this.part('.again').hidden = !next;
    this.part('.again').textContent = next ?? '';
  }

  add(file, path) {
    this.waiting.push({ file, path, sent: 0, replace: false });
    this.totalBytes += file.size;
    this.files++;
  }

  // replace sends the files whose names are taken again.
  replace() {
    this.waiting = this.existing.splice(0).map((item) => ({ ...item, replace: true }));
    this.start();
  }

  // start begins, or goes on.
  start() {
    this.part('.again').onclick = () => this.start();
    this.stopper = new AbortController();
    this.samples = [];
    this.movedBytes = 0;
    this.part('.larger')?.setAttribute('hidden', '');
    this.show('', 'Waiting');
    transfers.add(this);
    this.settle();
    next();
  }

  stop(why, label = 'Go on') {
    this.stopper.abort();
    transfers.delete(this);
    this.show('warn', why, label);
  }

  // settle shows the outcome when no file is left to send.
  settle() {
    if (!transfers.has(this) || this.waiting.length + this.active.size > 0) return;
    transfers.delete(this);
    this.part('.again').onclick = () => this.replace();
    if (this.existing.length === 0) this.show('good', this.files === 1 ? 'Uploaded.' : `Uploaded ${this.files} files.`);
    else if (this.files === 1) this.show('warn', 'A file of this name is there already.', 'Replace it');
    else this.show('warn', `Uploaded ${this.doneFiles} of ${this.files} files. The names of the others are taken, such as ${this.existing[0].path}.`, 'Replace them');
  }

  // measure shows the bytes, and the rate of the last ten seconds.
  measure() {
    const sent = [...this.active].reduce((sum, item) => sum + item.sent, this.doneBytes), now = performance.now();
    this.samples = [...this.samples.filter((s) => now - s.at < 10000), { at: now, bytes: this.movedBytes }];
    const rate = (this.movedBytes - this.samples[0].bytes) / (now - this.samples[0].at) * 1000;
    const figures = [`${size(sent)} of ${size(this.totalBytes)}`];
    if (this.files > 1) figures.push(`${this.doneFiles} of ${this.files} files`);
    if (rate > 0) figures.push(`${size(rate)}/s`, `${span((this.totalBytes - sent) / rate)} left`);
    this.part('progress').value = sent / (this.totalBytes || 1);
    this.part('.figures').textContent = figures.join(', ');
  }

  // attempt asks how much of a file has arrived, and sends the rest. It returns the last answer.
  async attempt(item, signal) {
    const { file } = item, counting = (offset) => (bytes) => {
      this.movedBytes += Math.max(0, offset + bytes - item.sent);
      item.sent = offset + bytes;
    };
    const address = `${below(form.dataset.uploads, item.path)}&replace=${item.replace}&parents=${item.path.includes('/')}`;
    const headers = { 'Upload-Length': file.size, 'Upload-Metadata': `resumeKey ${btoa(await keyOf(file))}` };
    const begun = await ask('POST', address, headers, file.size <= smallBytes ? file : null, signal, counting(0));
    if (begun.status !== 201 || begun.offset === file.size) return begun;
    item.sent = begun.offset;
    item.hasBegun = true;
    this.show('', 'Sending');
    return ask('PATCH', form.dataset.uploads.replace('?', `/${begun.body.id}?`), { 'Upload-Offset': begun.offset }, file.slice(begun.offset), signal, counting(begun.offset));
  }

  // send tries a file until it is there, is refused for good, or the transfer stops. It returns the last answer.
  async send(item, signal) {
    for (let failures = 0, refusals = 0, furthest = 0; ; failures++) {
      const answer = await this.attempt(item, signal);
      if (item.sent > furthest) [furthest, failures, refusals] = [item.sent, 0, 0];
      const isBreak = [0, 408, 429, 502, 503, 504].includes(answer.status);
      const isInterrupted = answer.status === 500 || answer.body?.kind === 'interrupted';
      const mayPass = isInterrupted || item.hasBegun && [400, 404, 409].includes(answer.status) && answer.body?.code !== 'data_loss';
      if (signal.aborted || !(isBreak || mayPass && ++refusals <= refusalsMax)) return answer;
      this.show('', `${answer.body?.detail ?? 'The connection broke.'} Trying again`);
      await pause(Math.min(500 * 2 ** failures, 30000), signal);
      if (signal.aborted) return answer;
    }
  }

  async work(item) {
    const { signal } = this.stopper;
    this.active.add(item);
    if (this.active.size === 1) this.show('', 'Sending');
    const answer = await this.send(item, signal).catch(() => null);
    this.active.delete(item);
    if (answer?.status === 201 || answer?.status === 204) {
      this.doneBytes += item.file.size;
      this.doneFiles++;
    } else if (answer?.body?.code === 'data_loss') {
      this.existing.push(item);
    } else {
      this.waiting.unshift(item);
      if (!signal.aborted) this.fail(item, answer);
    }
    this.settle();
  }

  fail(item, answer) {
    if (!answer) return this.stop(`${item.path} has changed, or cannot be read. Choose it again.`, '');
    this.stop(sentences(answer), 'Try again');
    if (answer.status === 507) this.part('.larger')?.removeAttribute('hidden');
  }
}

function next() {
  for (const transfer of transfers) {
    while (running < atOnce && transfer.waiting.length > 0) {
      running++;
      transfer.work(transfer.waiting.shift()).finally(() => {
        running--;
        next();
      });
    }
  }
  if (running === 0) refresh();
}

// addEntry adds a dropped file, or all that is in a dropped folder.
async function addEntry(transfer, entry) {
  const path = entry.fullPath.slice(1);
  if (entry.isFile) return transfer.add(await new Promise((resolve, reject) => entry.file(resolve, reject)), path);
  const reader = entry.createReader(), read = () => new Promise((resolve, reject) => reader.readEntries(resolve, reject));
  let isEmpty = true;
  for (let entries = await read(); entries.length > 0; entries = await read(), isEmpty = false) {
    for (const inner of entries) await addEntry(transfer, inner);
  }
  if (isEmpty) await makeFolders(path);
}

// makeFolders makes a folder that no file would bring along. Those above it may be there already.
async function makeFolders(path) {
  let above = '.';
  for (const name of path.split('/')) {
    await fetch(below(form.dataset.folder, above), { method: 'POST', body: new URLSearchParams({ name }), redirect: 'manual' });
    above += `/${name}`;
  }
}

// addChosen adds files, with one row for each folder that they lie in.
function addChosen(files) {
  const rows = new Map();
  for (const file of files) {
    const path = file.webkitRelativePath || file.name, [top] = path.split('/');
    if (!rows.has(top)) rows.set(top, new Transfer(top));
    rows.get(top).add(file, path);
  }
  rows.forEach((transfer) => transfer.start());
}

function addDropped(item) {
  const entry = item.webkitGetAsEntry();
  if (!entry?.isDirectory) return addChosen([item.getAsFile()]);
  const transfer = new Transfer(entry.name);
  addEntry(transfer, entry).then(() => transfer.start(), () => transfer.show('warn', 'Not all of this folder can be read. None of its files was uploaded.'));
}

function begin() {
  document.getElementById('done')?.remove();
  document.querySelectorAll('#uploads .good').forEach((row) => row.remove());
}

// refresh shows the folder as it is now. If that fails, the rows of the uploads still say what was done.
async function refresh() {
  const page = new DOMParser().parseFromString(await fetch(form.dataset.list).then((answer) => answer.text(), () => ''), 'text/html');
  for (const id of ['listing', 'room', 'unfinished']) {
    const part = page.getElementById(id);
    if (part) document.getElementById(id).replaceWith(part);
  }
}

if (form) {
  form.classList.add('live');
  form.querySelectorAll('.scripted').forEach((part) => { part.hidden = false; });
  form.addEventListener('change', ({ target }) => {
    begin();
    addChosen(target.files);
    target.value = '';
  });
  document.addEventListener('dragover', (e) => {
    if (!e.dataTransfer.types.includes('Files')) return;
    e.preventDefault();
    form.classList.add('over');
  });
  document.addEventListener('dragleave', () => form.classList.remove('over'));
  document.addEventListener('drop', (e) => {
    if (!e.dataTransfer.types.includes('Files')) return;
    e.preventDefault();
    form.classList.remove('over');
    begin();
    for (const item of e.dataTransfer.items) if (item.kind === 'file') addDropped(item);
  });
  setInterval(() => transfers.forEach((transfer) => transfer.measure()), 500);
  window.addEventListener('beforeunload', (e) => { if (running > 0) e.preventDefault(); });
}
