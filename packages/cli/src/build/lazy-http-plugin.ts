import type { Plugin } from 'rolldown';

const ID = '\0http.cjs';

/** An `import` of node:http reads its getter `WebSocket`, which loads Node's whole HTTP client. CommonJS does not. */
export const lazyHttpPlugin: Plugin = {
	name: 'lazy-http',
	resolveId: { filter: { id: /^node:http$/ }, handler: () => ID },
	load: (id) => (id === ID ? "module.exports = process.getBuiltinModule('node:http');" : null),
};
