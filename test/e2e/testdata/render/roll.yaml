name: render
version: "1.0"
description: a second kind of worker
apply:
  render:
    files: [{path: /opt/render, dir: true}]
