import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createOpenAICompatible } from '@ai-sdk/openai-compatible';
import { approvalCheck, durableModel, durableTools, filePart, stepOf } from '@flotilla/ai';
import { generateText, isStepCount, Output, streamText, ToolLoopAgent, tool } from 'ai';
import { app, contract, type Environment, type Saga, service } from 'flotilla';
import { adminClient, SagasAdmin } from 'flotilla/admin';
import { bucket } from 'flotilla/bucket';
import { nodeHost } from 'flotilla/engine';
import { locks } from 'flotilla/locks';
import { z } from 'zod';
import { Replay } from '../sagas/testing-replay.ts';
import { eventOf, modelServer, type Reply, toolResultsOf } from './testing-model.ts';

const Order = z.object({ order: z.string() });
const Shop = contract('shop', {
	version: 1,
	commands: {
		run: { output: z.json() },
		pay: { input: Order, errors: { tooMuch: z.object({ max: z.int() }) } },
	},
});
const needs = { shop: Shop };
const retry = { maxAttempts: 2, initialDelayMs: 1 };

type Parts = Environment<typeof Shop, typeof needs, typeof bucket | typeof locks> & {
	readonly s: Saga<typeof Shop, typeof needs, typeof bucket | typeof locks>;
	readonly model: ReturnType<ReturnType<typeof createOpenAICompatible>>;
};

/** @param replies The last one repeats. A string is a whole body. */
async function openShop(
	replies: readonly (Reply | string)[],
	agent: (parts: Parts) => PromiseLike<unknown>,
	sagaStepAttempts = 1,
) {
	const stack = new AsyncDisposableStack();
	const replay = stack.use(new Replay());
	const left = [...replies];
	const keys: unknown[] = [];
	const server = stack.use(
		await modelServer((_, response) => {
			keys.push(response.req.headers['idempotency-key']);
			const reply = left.length > 1 ? left.shift() : left[0];
			return typeof reply === 'string' ? void response.end(reply) : reply;
		}),
	);
	const model = createOpenAICompatible({
		name: 'test',
		baseURL: server.url,
		supportsStructuredOutputs: true,
	})('small');
	const shop = service(Shop, { needs, migrations: [], uses: [bucket, locks] }, (environment) => ({
		commands: {
			run: () =>
				environment.saga(async (s) => (await agent({ ...environment, s, model })) as never),
			pay: (_, { errors }) => {
				throw errors.tooMuch({ max: 1000 });
			},
		},
	}));
	const fleet = await replay.start(app('shop', [shop]), 'data', {
		host: { ...nodeHost(), logs: replay.sink },
		limits: { sagaStepAttempts },
	});
	const sagas = adminClient(SagasAdmin, fleet);
	return {
		keys,
		replay,
		requests: server.requests,
		run: (tenant = 'acme') =>
			fleet
				.client(Shop, { principal: { issuer: 'test', subject: 'ada', tenant, scopes: [] } })
				.run(undefined, { idempotencyKey: 'one' }),
		async retry() {
			const [saga] = (await sagas.list({})).items;
			await sagas.retry({ id: saga?.id ?? '' });
		},
		[Symbol.asyncDispose]: () => stack.disposeAsync(),
	};
}

const failed = (message: RegExp) => ({ code: 'FLOTILLA_SAGA_FAILED', message });
const output = Output.object({ schema: z.object({ x: z.int().refine((x) => x !== 13) }) });

for (const [name, generate] of [
	['generateText', generateText],
	['streamText', streamText],
] as const) {
	test(`${name}: an unusable output is requested again, also by an operator`, async () => {
		const replies: Reply[] = [[['look', 'A']], ['Sorry.'], ['{"x":13}'], ['{"x"', ':1}']];
		await using shop = await openShop(replies, async ({ s, model }) => {
			const result = await generate({
				model: durableModel(s, model, { output, retry }),
				output,
				tools: { look: tool({ inputSchema: Order, execute: () => 'found' }) },
				stopWhen: isStepCount(2),
				prompt: 'Count',
			});
			return result.output;
		});
		await assert.rejects(shop.run(), failed(/did not match schema/));
		assert.equal(shop.requests.length, 3);
		await shop.retry();
		assert.deepEqual(await shop.run(), { x: 1 });
		assert.deepEqual(shop.keys.slice(1), [undefined, undefined, undefined]);
	});

	test(`${name}: a response that ignores \`toolChoice\` is requested again`, async () => {
		await using shop = await openShop([['No.'], [['look', 'A']]], async ({ s, model }) => {
			const { toolCalls } = await generate({
				model: durableModel(s, model, { retry }),
				tools: { look: tool({ inputSchema: Order }) },
				toolChoice: 'required',
				prompt: 'Look',
			});
			return (await toolCalls).length;
		});
		assert.equal(await shop.run(), 1);
	});

	test(`${name}: the model gets the data of a declared error, and the log does not`, async () => {
		await using shop = await openShop([[['pay', 'A']], ['Done.']], async ({ s, model, call }) => {
			const pay = tool({ inputSchema: Order, execute: (order) => call.shop.pay(order) });
			const { text } = await generate({
				model: durableModel(s, model),
				tools: durableTools(s, { pay }),
				stopWhen: isStepCount(2),
				prompt: 'Pay',
			});
			return text;
		});
		await shop.run();
		assert.match(toolResultsOf(shop.requests[1] ?? assert.fail()).join(), /tooMuch.*{"max":1000}/);
		assert.doesNotMatch(JSON.stringify(shop.replay.logs), /max\W+1000/);
	});

	const pay = tool({ inputSchema: Order, execute: () => 'paid' });
	const asking = { tools: { pay }, toolApproval: { pay: 'user-approval' } } as const;
	for (const [way, options] of Object.entries({
		'`toolApproval`': asking,
		'`needsApproval`': { tools: { pay: { ...pay, needsApproval: true } } },
		'hidden outputs': { ...asking, telemetry: { recordOutputs: false } },
		'own integrations': { ...asking, telemetry: { integrations: [approvalCheck] } },
	})) {
		test(`${name}: an approval that nobody is asked for is failed work at once, with ${way}`, async () => {
			let [runs, laterSteps, isFixed] = [0, 0, false];
			const agent = async ({ s, model }: Parts) => {
				runs++;
				const common = { model: durableModel(s, model), stopWhen: isStepCount(2), prompt: 'Pay' };
				const result = await generate({ ...common, ...(isFixed ? { tools: { pay } } : options) });
				const text = await result.text;
				await s.step('later', () => void laterSteps++);
				return text;
			};
			await using shop = await openShop([[['pay', 'A']], ['Done.']], agent, 2);
			await assert.rejects(shop.run(), failed(/nobody was asked/));
			assert.deepEqual([runs, laterSteps], [1, 0]);
			isFixed = true;
			await shop.retry();
			assert.deepEqual([await shop.run(), shop.requests.length], ['Done.', 2]);
		});
	}

	test(`${name}: a loop may end on a tool call, but reading its output is failed work at once`, async () => {
		let runs = 0;
		const agent = async ({ s, model }: Parts) => {
			runs++;
			const common = { output, tools: { pay }, stopWhen: isStepCount(1), prompt: 'Pay' };
			const result = await generate({ ...common, model: durableModel(s, model, { output }) });
			await result.text;
			await s.step('after the loop', () => {});
			return result.output;
		};
		await using shop = await openShop([[['pay', 'A']]], agent, 2);
		await assert.rejects(shop.run(), failed(/ended on a tool call/));
		assert.equal(runs, 1);
	});
}

test('an agent fails for an approval, unless it runs inside a step that reads the request', async () => {
	const tools = { pay: tool({ inputSchema: Order, needsApproval: true, execute: () => 'paid' }) };
	await using shop = await openShop([[['pay', 'A']]], async ({ s, model }) => {
		const stop = async (model: ReturnType<typeof durableModel>) =>
			(await new ToolLoopAgent({ model, tools }).generate({ prompt: 'Pay' })).stoppedBy;
		assert.equal(await s.step('plain', () => stop(model)), 'approval');
		return stop(durableModel(s, model));
	});
	await assert.rejects(shop.run(), failed(/nobody was asked/));
	assert.equal(shop.requests.length, 2);
});

test('a request with tools is not sent if its telemetry would hide an approval', async () => {
	for (const telemetry of [{ isEnabled: false }, { integrations: [] }]) {
		await using shop = await openShop([['Hello.']], async ({ s, model }) => {
			const common = { model: durableModel(s, model), telemetry, prompt: 'Pay' };
			await generateText(common);
			await generateText({ ...common, tools: { pay: tool({ inputSchema: Order }) } });
		});
		await assert.rejects(shop.run(), failed(/`approvalCheck`/));
		assert.equal(shop.requests.length, 1);
	}
});

test('an output that a token limit has cut short is not paid for again', async () => {
	await using shop = await openShop(
		[eventOf({ content: '{"x"' }, 'length')],
		({ s, model }) =>
			streamText({ model: durableModel(s, model, { output, retry }), output, prompt: 'Count' })
				.output,
	);
	await assert.rejects(shop.run(), failed(/ended with 'length'/));
	assert.equal(shop.requests.length, 1);
});

test('a structured output that the model cannot check fails before any request', async () => {
	for (const options of [{}, { output: Output.json() }]) {
		await using shop = await openShop([['{"x":1}']], ({ s, model }) =>
			generateText({ model: durableModel(s, model, options), output, prompt: 'Count' }),
		);
		await assert.rejects(shop.run(), failed(/same `output`/));
		assert.equal(shop.requests.length, 0);
	}
});

const misuses: Record<string, (parts: Parts, options: { toolCallId: string }) => unknown> = {
	FLOTILLA_CALL_OUTSIDE_STEP: ({ call }) => call.shop.pay({ order: 'A' }),
	FLOTILLA_TX_SECOND: ({ tx }) => tx(() => {}),
	'only inside one step': ({ lock }) => lock('till'),
	'is no step': (_, options) => stepOf(options),
};

for (const [message, misuse] of Object.entries(misuses)) {
	test(`a tool that is no step fails the saga with '${message}', and a fix mends it`, async () => {
		let isFixed = false;
		await using shop = await openShop([[['pay', 'A']], ['Done.']], (parts) => {
			const { s, model } = parts;
			const pay = tool({
				inputSchema: Order,
				execute: async (_, options) => (isFixed ? 'paid' : misuse(parts, options)),
			});
			return streamText({
				model: durableModel(s, model),
				tools: isFixed ? durableTools(s, { pay }) : { pay },
				stopWhen: isStepCount(2),
				prompt: 'Pay',
			}).text;
		});
		await assert.rejects(shop.run(), failed(new RegExp(message)));
		isFixed = true;
		await shop.retry();
		assert.equal(await shop.run(), 'Done.');
		assert.deepEqual(shop.requests.map(toolResultsOf), [[], ['paid']]);
	});
}

test('a tool with `needsApproval` is rejected, because it would ask nobody', async () => {
	await using shop = await openShop([[['pay', 'A']]], ({ s, model }) => {
		const pay = tool({ inputSchema: Order, needsApproval: true, execute: () => 'paid' });
		const tools = durableTools(s, { pay });
		return streamText({ model: durableModel(s, model), tools, prompt: 'Pay' }).text;
	});
	await assert.rejects(shop.run(), failed(/'pay' has `needsApproval`/));
});

const pdf = { name: 'a.pdf', type: 'application/pdf' };
const bytes = Buffer.alloc(300_000, 'flotilla');
const keep = async ({ s, bucket }: Parts) => {
	const file = await s.step('upload', () => bucket.upload(bytes, pdf));
	await s.tx('keep', (t) => t.bucket.put('a', file));
	return file;
};
const read = async (model: ReturnType<typeof durableModel>, file: ReturnType<typeof filePart>) =>
	(await generateText({ model, messages: [{ role: 'user', content: [file] }] })).text;

test('a large file is read for the request, and not for a replay', async () => {
	let [opened, runs] = [0, 0];
	await using shop = await openShop([['Read.']], async (parts) => {
		const { s, model } = parts;
		runs++;
		const open: Parts['bucket']['open'] = (file) => {
			opened++;
			return parts.bucket.open(file);
		};
		const part = filePart(await keep(parts));
		const text = await read(durableModel(s, model, { bucket: { open } }), part);
		await s.step('fail once', () => assert.ok(runs > 1), { retry });
		return text;
	});
	assert.deepEqual([await shop.run(), runs, opened], ['Read.', 2, 1]);
	const file_data = `data:application/pdf;base64,${bytes.toString('base64')}`;
	assert.deepEqual(shop.requests[0]?.messages[0]?.content, [
		{ type: 'file', file: { filename: 'a.pdf', file_data } },
	]);
});

test("another tenant's file, or one without a bucket, fails before any request", async () => {
	let part: ReturnType<typeof filePart> | undefined;
	await using shop = await openShop([['Read.']], async (parts) => {
		const { s, model, bucket } = parts;
		if (part !== undefined) return read(durableModel(s, model, { bucket }), part);
		part = filePart(await keep(parts));
		return read(durableModel(s, model), part);
	});
	await assert.rejects(shop.run(), failed(/option `bucket`/));
	await assert.rejects(shop.run('globex'), failed(/FLOTILLA_FILE_GONE/));
	assert.equal(shop.requests.length, 0);
});
