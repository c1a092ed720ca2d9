import { contract } from 'flotilla';
import { z } from 'zod';

/** A piece of work, which reports its beginning and its end to `probeUrl`. */
export const Task = z.object({ name: z.string(), forMs: z.int().default(0) });

export const probeUrl = 'https://probe.example';
export const timeoutMs = 2_000;
/** `convert` takes so many steps of a second, and its first attempt fails after half of them. */
export const steps = 12;

const task = { input: Task, timeoutMs, idempotent: true } as const;

/** Does the work. Its handlers ignore their signals. */
export const Studio = contract('studio', {
	version: 1,
	commands: {
		plain: task,
		limited: { ...task, concurrency: 2 },
		paced: { ...task, perSecond: 5 },
		fair: { ...task, concurrency: 4, concurrencyPerGroup: 2 },
		convert: task,
		/** A saga that sleeps. One whose name begins with `!` is then compensated. */
		trip: { input: Task, errors: { declined: z.object({}) } },
	},
});

const Order = z.object({
	command: z.enum(['plain', 'limited', 'paced', 'fair', 'convert', 'trip', 'local']),
	task: Task,
	options: z.record(z.string(), z.unknown()).default({}),
});
export type Order = z.input<typeof Order>;

/** Enqueues the work. */
export const Desk = contract('desk', {
	version: 1,
	commands: {
		enqueue: { input: z.object({ orders: z.array(Order) }) },
		cancel: {
			input: z.object({
				command: Order.shape.command,
				jobKey: z.string(),
				before: z.array(Order).default([]),
			}),
			output: z.object({ found: z.string() }),
		},
		local: task,
	},
});
