// The remote calls of ../../remote-call over gRPC.
import { credentials } from '@grpc/grpc-js';
import { Echo } from '../../remote-call/echo.ts';
import { listen, loadProto } from './server.mjs';

const { Echo: EchoService } = loadProto('echo');

/** @type {import('../../remote-call/echo.ts').EchoModule['serve']} */
export async function serve() {
	const echo = new Echo();
	const port = await listen(EchoService, {
		echo: ({ request }, answer) => answer(null, echo.answer(request)),
	});
	return { port, handlerRuns: () => echo.runs };
}

/** @type {import('../../remote-call/echo.ts').EchoModule['connect']} */
export async function connect(port) {
	const client = new EchoService(`127.0.0.1:${port}`, credentials.createInsecure());
	return {
		echo: (message) =>
			new Promise((resolve, reject) => {
				client.echo(message, (error, answer) => (error ? reject(error) : resolve(answer)));
			}),
		close: () => client.close(),
	};
}
