import { once } from 'node:events';
import { type AddressInfo, connect as connectSocket, createServer, type Socket } from 'node:net';

export interface TestProxy extends AsyncDisposable {
	readonly url: string;
	/** How often the clients have sent something. */
	readonly sendings: number;
	cutAt(word: string, delivers: boolean): void;
	swallowAt(word: string): void;
}

/** A proxy that disconnects or goes silent once, when the client sends a certain word. */
export async function openProxy(url: string): Promise<TestProxy> {
	const target = new URL(url);
	const sockets = new Set<Socket>();
	let word: string | undefined;
	let sendings = 0;
	let then: 'cut' | 'deliver and cut' | 'swallow' = 'cut';
	const proxy = createServer((client) => {
		const upstream = connectSocket(Number(target.port), target.hostname);
		for (const socket of [client, upstream]) {
			sockets.add(socket);
			socket.on('error', () => {});
			socket.on('close', () => {
				client.destroy();
				upstream.destroy();
				sockets.delete(socket);
			});
		}
		upstream.pipe(client);
		client.on('data', (bytes) => {
			sendings += 1;
			if (word === undefined || !bytes.includes(word)) {
				upstream.write(bytes);
				return;
			}
			word = undefined;
			if (then === 'cut') {
				client.destroy();
			} else if (then === 'deliver and cut') {
				// The response shows that the server got the word, but the client never sees it.
				upstream.unpipe(client);
				upstream.once('data', () => client.destroy()).resume();
				upstream.write(bytes);
			}
		});
	}).listen(0, '127.0.0.1');
	await once(proxy, 'listening');
	const through = new URL(url);
	through.port = String((proxy.address() as AddressInfo).port);
	return {
		url: through.href,
		get sendings() {
			return sendings;
		},
		cutAt(atWord: string, delivers: boolean): void {
			word = atWord;
			then = delivers ? 'deliver and cut' : 'cut';
		},
		swallowAt(atWord: string): void {
			word = atWord;
			then = 'swallow';
		},
		[Symbol.asyncDispose]: async () => {
			for (const socket of sockets) socket.destroy();
			proxy.close();
		},
	};
}
