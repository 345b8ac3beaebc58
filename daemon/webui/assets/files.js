// Uploads with progress, several at once, and by drop. Without this script the form sends the files.
const form = document.getElementById('upload');
const atOnce = 3;
const waiting = [];
let running = 0;

// An upload is one row of the list. It can be sent again, also to replace a file.
function add(file, isFolder) {
  const row = document.getElementById('upload-row').content.firstElementChild.cloneNode(true);
  const [name, progress, state] = row.children, again = row.querySelector('.again'), cancel = row.querySelector('.cancel');
  const request = new XMLHttpRequest();
  let replace = false;

  function show(kind, text, next) {
    row.className = kind;
    state.textContent = text;
    progress.hidden = cancel.hidden = kind !== '';
    again.hidden = !next;
    again.textContent = next ?? '';
  }
  function send() {
    // The address is extended as text: the folder's name may be no UTF-8.
    request.open('PUT', `${form.dataset.content.replace(/[?&]path=[^&]*/, (path) => `${path}%2F${encodeURIComponent(file.name)}`)}&replace=${replace}`);
    request.setRequestHeader('Accept', 'application/problem+json');
    request.responseType = 'json';
    request.send(file);
    show('', 'Sending');
  }
  function queue() {
    progress.value = 0;
    show('', 'Waiting');
    waiting.push(send);
    next();
  }

  request.upload.onprogress = (e) => { progress.value = e.loaded / (e.total || 1); };
  request.onerror = () => show('warn', 'The upload broke off.', 'Try again');
  request.onabort = () => show('warn', 'Cancelled.', 'Try again');
  request.onload = () => {
    const problem = request.response;
    if (request.status === 204) {
      show('good', 'Uploaded.');
    } else if (problem?.code === 'data_loss') {
      replace = true;
      show('warn', 'A file of this name is there already.', 'Replace it');
    } else {
      show('warn', problem ? `${problem.detail} ${problem.next ?? ''}` : `The upload was refused with status ${request.status}.`, 'Try again');
    }
  };
  request.onloadend = () => {
    running--;
    next();
    if (running === 0) refresh();
  };
  again.onclick = queue;
  cancel.onclick = () => {
    if (!waiting.includes(send)) return request.abort();
    waiting.splice(waiting.indexOf(send), 1);
    request.onabort();
  };

  name.textContent = file.name;
  document.getElementById('uploads').append(row);
  if (isFolder) show('warn', 'This is a folder. Pack it into an archive, or drop its files.');
  else queue();
}

function next() {
  for (; running < atOnce && waiting.length > 0; running++) waiting.shift()();
}

function begin() {
  document.getElementById('done')?.remove();
  document.querySelectorAll('#uploads .good').forEach((row) => row.remove());
}

// refresh shows the folder as it is now. If that fails, the rows of the uploads still say what was done.
async function refresh() {
  const page = await fetch(form.dataset.list).then((answer) => answer.text(), () => '');
  const listing = new DOMParser().parseFromString(page, 'text/html').getElementById('listing');
  if (listing) document.getElementById('listing').replaceWith(listing);
}

if (form) {
  form.classList.add('live');
  form.querySelector('.scripted').hidden = false;
  form.elements.files.addEventListener('change', ({ target }) => {
    begin();
    for (const file of target.files) add(file);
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
    for (const item of e.dataTransfer.items) if (item.kind === 'file') add(item.getAsFile(), item.webkitGetAsEntry()?.isDirectory);
  });
  window.addEventListener('beforeunload', (e) => { if (running > 0) e.preventDefault(); });
}
