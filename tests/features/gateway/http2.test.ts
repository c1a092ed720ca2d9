/**
 * Runs the gateway's own tests of REST once more, over HTTP/2: whatever uses `fetch` there uses it here.
 *
 * @module
 */
import { after } from 'node:test';
import { Agent, getGlobalDispatcher, H2CClient, setGlobalDispatcher } from 'undici';

const before = getGlobalDispatcher();
const http2 = new Agent({ factory: (origin) => new H2CClient(origin) });
setGlobalDispatcher(http2);
after(async () => {
	setGlobalDispatcher(before);
	await http2.destroy();
});

for (const name of [
	'gateway',
	'body-size',
	'cross-origin',
	'event-stream',
	'repeated-commands',
	'request-input',
	'pages/pages',
	'credentials/credentials',
]) {
	await import(`../../../packages/gateway/src/${name}.test.ts`);
}
