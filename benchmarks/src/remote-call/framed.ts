// The floor: frames of JSON over TCP, matched by their order, with nothing else.
import { once } from 'node:events';
import { type AddressInfo, connect as connectTo, createServer, type Socket } from 'node:net';
import type { MeasuredServer } from '../load/measured-server.ts';
import { Echo, type EchoClient, type Message } from './echo.ts';

const LENGTH_BYTES = 4;

/** Messages over a socket, each after its length. Those of one turn leave in one write. */
function framed(socket: Socket, receive: (message: Message) => void): (message: Message) => void {
	socket.setNoDelay(true);
	let rest: Buffer = Buffer.alloc(0);
	socket.on('data', (bytes: Buffer) => {
		rest = rest.length === 0 ? bytes : Buffer.concat([rest, bytes]);
		while (rest.length >= LENGTH_BYTES) {
			const end = LENGTH_BYTES + rest.readUInt32BE();
			if (rest.length < end) return;
			const text = rest.toString('utf8', LENGTH_BYTES, end);
			rest = rest.subarray(end);
			receive(JSON.parse(text) as Message);
		}
	});
	return (message) => {
		if (socket.writableCorked === 0) {
			socket.cork();
			process.nextTick(() => socket.uncork());
		}
		const text = JSON.stringify(message);
		const frame = Buffer.allocUnsafe(LENGTH_BYTES + Buffer.byteLength(text));
		frame.writeUInt32BE(frame.length - LENGTH_BYTES);
		frame.write(text, LENGTH_BYTES);
		socket.write(frame);
	};
}

export async function serve(): Promise<MeasuredServer> {
	const echo = new Echo();
	const server = createServer((socket) => {
		const send = framed(socket, (message) => send(echo.respond(message)));
	});
	await once(server.listen(0, '127.0.0.1'), 'listening');
	return { port: (server.address() as AddressInfo).port, handlerRuns: () => echo.runs };
}

export async function connect(port: number): Promise<EchoClient> {
	const socket = connectTo(port, '127.0.0.1');
	await once(socket, 'connect');
	const waiting: ((response: Message) => void)[] = [];
	const send = framed(socket, (response) => waiting.shift()?.(response));
	return {
		echo: (message) =>
			new Promise((resolve) => {
				waiting.push(resolve);
				send(message);
			}),
		close: () => void socket.destroy(),
	};
}
