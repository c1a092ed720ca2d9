// A help desk whose agent looks orders up, and refunds them once a person has approved.

import { createOpenAICompatible } from '@ai-sdk/openai-compatible';
import { approval, durableModel, durableTools, textDeltas } from '@flotilla/ai';
import { generateText, isStepCount, streamText, tool } from 'ai';
import { type App, app, contract, service, stream } from 'flotilla';
import { z } from 'zod';

const Id = z.object({ id: z.string().regex(/^[a-z0-9-]{1,40}$/) });
const Order = z.object({ order: z.string() });
const Question = z.object({ question: z.string().max(100), isStreamed: z.boolean() });
const Piece = z.union([z.string(), z.object({ request: z.string(), order: z.string() })]);
const Decision = z.object({ request: z.string().max(40), approved: z.boolean() });

export type Piece = z.infer<typeof Piece>;

export const Desk = contract('desk', {
	version: 1,
	queries: {
		follow: {
			input: Id.extend({ token: z.string().optional() }),
			output: stream(
				z.object({
					token: z.string(),
					reset: z.boolean(),
					pieces: z.array(Piece),
					state: z.string(),
				}),
			),
			http: { route: 'GET /answers/{id}', resume: 'token' },
			auth: 'public',
		},
	},
	commands: {
		ask: { input: Id.extend(Question.shape), output: Id, auth: 'public' },
		decide: { input: Id.extend(Decision.shape), auth: 'public' },
		answer: { input: Question, output: z.string(), pieces: Piece },
	},
	signals: { decision: { data: Decision, key: 'request' } },
});

export const Till = contract('till', {
	version: 1,
	queries: { refunds: { output: z.array(Order) } },
	commands: { refund: { input: Order, errors: { unknown: Order } } },
});

const table = {
	name: '0001-refunds',
	sql: 'create table refunds (id text primary key, name text not null)',
};

const till = service(Till, { migrations: [table] }, ({ read, tx }) => ({
	queries: {
		refunds: () => read((t) => t.all(Order)`select name as "order" from refunds order by name`),
	},
	commands: {
		refund: async ({ order }, { commandId, errors }) => {
			if (order === 'none') throw errors.unknown({ order });
			await tx((t) => t.run`insert into refunds (id, name) values (${commandId}, ${order})`);
		},
	},
}));

export const modelOrigin = 'https://model.example';

export function deskApp(baseURL: string): App {
	const provider = createOpenAICompatible({ name: 'test', baseURL });
	const options = { needs: { till: Till }, migrations: [] };
	const desk = service(Desk, options, ({ call, saga, sagaStream, tx }) => ({
		queries: { follow: ({ id, token }) => sagaStream.answer(id, { token }) },
		commands: {
			ask: ({ id, ...question }) =>
				tx(async (t) => ({ id: (await t.startSaga.answer(question, { id })).id })),
			decide: ({ id, ...decision }) =>
				tx(async (t) => void (await t.signal(id, 'decision', decision))),
			answer: ({ question, isStreamed }) =>
				saga(async (s) => {
					const retry = { initialDelayMs: 10 };
					const { text } = await (isStreamed ? streamText : generateText)({
						model: durableModel(s, provider('small'), { pieces: textDeltas, retry }),
						prompt: `Question: ${question}`,
						stopWhen: isStepCount(5),
						tools: durableTools(s, {
							look: tool({
								inputSchema: Order,
								execute: () => ({ paidAt: new Date(0) }),
								toModelOutput: ({ output }) => ({
									type: 'text',
									value: `${output.paidAt.getUTCFullYear()}`,
								}),
							}),
							refund: tool({ inputSchema: Order, execute: (order) => call.till.refund(order) }),
						}),
						toolApproval: {
							refund: approval(s, 'decision', {
								ask: ({ id, input }, { write }) => write({ request: id, order: input.order }),
								timeoutMs: 86_400_000,
							}),
						},
					});
					return text;
				}),
		},
	}));
	return app('desk', [desk, till]);
}

export default deskApp(modelOrigin);
