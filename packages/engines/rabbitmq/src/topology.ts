import { type Connection, NOT_FOUND } from './connection.ts';
import { deadLetterQueueOf, type RabbitmqOptions } from './options.ts';

const quorum = { 'x-queue-type': 'quorum' };

/** Creates the exchanges and queues that are missing. To declare an existing one would fail if it has other arguments. */
export async function createMissing(
	connection: Connection,
	options: RabbitmqOptions,
): Promise<void> {
	const { exchanges = [], queues = {} } = options;
	const hasQueue = (name: string) =>
		connection.unless(NOT_FOUND, (channel) => channel.checkQueue(name));
	await connection.unless(undefined, async (channel) => {
		for (const name of exchanges) {
			const known = await connection.unless(NOT_FOUND, (probe) => probe.checkExchange(name));
			if (known === undefined) await channel.assertExchange(name, 'topic');
		}
		for (const [name, queue] of Object.entries(queues)) {
			if (!(await hasQueue(name))) {
				const deadLetters = deadLetterQueueOf(options, name);
				if (!(await hasQueue(deadLetters)))
					await channel.assertQueue(deadLetters, { arguments: quorum });
				const routing = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': deadLetters };
				await channel.assertQueue(name, {
					arguments: { ...quorum, ...routing, ...queue.arguments },
				});
			}
			for (const [exchange, patterns] of Object.entries(queue.bindings ?? {})) {
				for (const pattern of patterns) await channel.bindQueue(name, exchange, pattern);
			}
		}
	});
}
