dependencies: [code-server]
