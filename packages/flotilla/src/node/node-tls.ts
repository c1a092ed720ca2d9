/** Loads `node:tls` at its first use, so that a process without TLS starts sooner. */
export function nodeTls(): typeof import('node:tls') {
	return process.getBuiltinModule('node:tls');
}
