// The button saves the way through the browser's menu.
'use strict';

{
  const button = document.getElementById('print');
  if (button) {
    button.hidden = false;
    button.addEventListener('click', () => print());
  }
}
