// The remote calls of ../../remote-call over gRPC.
import { credentials } from '@grpc/grpc-js';
import { Echo } from '../../remote-call/echo.ts';
import { listen, loadProto } from './server.mjs';

const { Echo: EchoService } = loadProto('echo');

/** Without `security`, both sides speak in clear text. */
export async function serve(_option, security) {
	const echo = new Echo();
	const port = await listen(
		EchoService,
		{
			echo: ({ request }, response) => response(null, echo.respond(request)),
		},
		security,
	);
	return { port, handlerRuns: () => echo.runs };
}

export async function connect(
	port,
	_option,
	security = credentials.createInsecure(),
	options = {},
) {
	const client = new EchoService(`127.0.0.1:${port}`, security, options);
	return {
		echo: (message) =>
			new Promise((resolve, reject) => {
				client.echo(message, (error, response) => (error ? reject(error) : resolve(response)));
			}),
		close: () => client.close(),
	};
}
