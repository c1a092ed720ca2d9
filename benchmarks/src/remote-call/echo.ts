import assert from 'node:assert/strict';
import { z } from 'zod';
import type { Subject } from '../harness/subject.ts';
import type { ServerModule } from '../load/measured-server.ts';
import { forkServer } from '../load/server-child.ts';

export type Message = z.infer<typeof Message>;
export const Message = z.object({ number: z.int(), text: z.string().max(20_000) });

/** Responds to a message with the next number and the same string. */
export class Echo {
	runs = 0;

	respond({ number, text }: Message): Message {
		this.runs++;
		return { number: number + 1, text };
	}
}

/** The caller of a server in another process. */
export interface EchoClient {
	echo(message: Message): Promise<Message>;
	close(): void | Promise<void>;
}

/** The exports of a system's module: `serve` runs in one process, `connect` in another. */
export interface EchoModule extends ServerModule {
	connect(port: number, option?: string): Promise<EchoClient>;
}

export interface EchoOptions {
	/** The URL of the system's module. */
	readonly module: string;
	readonly textBytes: number;
	/** For both `serve` and `connect`. */
	readonly option?: string;
	/** Whether the server must reject a message that does not match its schema. */
	readonly validates?: true;
}

/** Starts a server in its own process, and calls it from this one. Both count. */
export async function echoSubject(options: EchoOptions): Promise<Subject<Message>> {
	const { module, textBytes, validates, option } = options;
	await using opened = new AsyncDisposableStack();
	const server = await forkServer(module, option);
	opened.defer(() => server.stop());
	const client = await ((await import(module)) as EchoModule).connect(
		server.port,
		...(option ? [option] : []),
	);
	opened.defer(() => client.close());
	const text = 'All work and no play makes Jack. '.repeat(textBytes).slice(0, textBytes);
	const close = opened.move();
	return {
		operate: (number) => client.echo({ number, text }),
		isRight: (number, response) => response.number === number + 1 && response.text === text,
		handlerRuns: () => server.handlerRuns(),
		processes: () => ({ roots: [process.pid] }),
		prove: async () => {
			await server.prove();
			if (validates)
				await assert.rejects(client.echo({ number: 0.5, text }), 'an invalid message was accepted');
		},
		close: () => close.disposeAsync(),
	};
}
