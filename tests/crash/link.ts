import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

/** Passes connections on to a port. While it is cut, it holds back all bytes, as a partition does. */
export async function linkTo(port: number) {
	const sockets: Socket[] = [];
	let isCut = false;
	const pass = (from: Socket, to: Socket): void => {
		sockets.push(from.on('data', (bytes) => to.write(bytes)));
		from.on('error', () => {}).on('close', () => to.destroy());
		if (isCut) from.pause();
	};
	const server = createServer({ noDelay: true }, (near) => {
		const far = connect({ port, host: '127.0.0.1', noDelay: true });
		pass(near, far);
		pass(far, near);
	});
	await once(server.listen(0, '127.0.0.1'), 'listening');
	return {
		port: (server.address() as AddressInfo).port,
		cut(is: boolean): void {
			isCut = is;
			for (const socket of sockets) socket[is ? 'pause' : 'resume']();
		},
		[Symbol.dispose](): void {
			server.close();
			for (const socket of sockets) socket.destroy();
		},
	};
}
