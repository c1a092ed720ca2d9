import type { Socket } from 'node:net';

/** The first bytes of every HTTP/2 connection (RFC 9113, section 3.4). No HTTP/1.1 request begins with them. */
const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');

/**
 * Finds out from its first bytes which protocol a connection in clear text speaks. The bytes stay unread. Without
 * enough of them, the function is not called.
 */
export function detectProtocol(socket: Socket, detected: (isHttp2: boolean) => void): void {
	let first = Buffer.alloc(0);
	const onData = (chunk: Buffer): void => {
		first = Buffer.concat([first, chunk]);
		const known = preface.subarray(0, first.length);
		const isHttp2 = first.subarray(0, preface.length).equals(known);
		if (isHttp2 && first.length < preface.length) return;
		socket.off('data', onData);
		socket.off('end', leave);
		socket.pause();
		socket.unshift(first);
		detected(isHttp2);
	};
	const leave = (): void => void socket.end();
	socket.on('data', onData);
	socket.once('end', leave);
}
