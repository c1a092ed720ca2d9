import { type BrokerOptions, type Context, ServiceBroker } from 'moleculer';
import type { MeasuredServer } from '../load/measured-server.ts';
import { Echo, type EchoClient, type Message } from './echo.ts';

/** A node with defaults and the TCP transporter. Its discovery by UDP leaves the loopback device, so it is off. */
function node(nodeID: string, urls = ''): ServiceBroker {
	const options: BrokerOptions = {
		nodeID,
		logger: false,
		transporter: {
			type: 'TCP',
			options: { udpDiscovery: false, useHostname: false, gossipPeriod: 1, urls },
		},
	};
	return new ServiceBroker(options);
}

export async function serve(): Promise<MeasuredServer> {
	const echo = new Echo();
	const broker = node('server');
	broker.createService({
		name: 'echo',
		actions: {
			echo: {
				params: {
					number: { type: 'number', integer: true },
					text: { type: 'string', max: 20_000 },
				},
				handler: ({ params }: Context<Message>): Message => echo.respond(params),
			},
		},
	});
	await broker.start();
	const { port } = broker.registry.nodes.localNode as unknown as { port: number };
	return { port, handlerRuns: () => echo.runs };
}

export async function connect(port: number): Promise<EchoClient> {
	const broker = node('client', `127.0.0.1:${port}/server`);
	await broker.start();
	await broker.waitForServices('echo');
	return {
		echo: (message) => broker.call<Message, Message>('echo.echo', message),
		close: () => broker.stop(),
	};
}
