/**
 * The module `node:http`. Use it instead of an `import`, which reads the getter `WebSocket` and so loads Node's whole
 * HTTP client, a tenth of the start of an app.
 */
export const nodeHttp: typeof import('node:http') = process.getBuiltinModule('node:http');
