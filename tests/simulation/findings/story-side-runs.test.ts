// Code that outlives its handler, or has no call, needs a story as much as a command does.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate, type World } from '@flotilla/simulator';
import { Pond } from './pond/app.ts';

const app = import.meta.resolve('./pond/app.ts');

/** Returns the message of the failure, and its story as lines of `TEXT @ CODE`. The recording must not change the run. */
async function find(scenario: (world: World) => Promise<unknown>) {
	const options = { seed: 1, faults: 'none', instances: 1, settleMs: 5_000 } as const;
	const run = (entries: number) =>
		simulate(app, { ...options, entries }, async (world) => {
			await scenario(world);
			await world.sleep(3_000);
		});
	const { failures, stories, traceHash } = await run(1);
	assert.equal((await run(0)).traceHash, traceHash);
	const { kind, name, message } = failures[0] ?? assert.fail('It is clean.');
	const lines = stories[`${kind}: ${name}`]?.map(({ text, source }) => `${text} @ ${source?.code}`);
	return { message, story: lines?.join('\n') ?? '' };
}

async function drain(values: AsyncIterable<unknown>): Promise<void> {
	for await (const _ of values);
}

const REJECTED = /\n {2}rejected {2}\S+pond\/app\.ts:\d+ .* from nets/;

test('a stream shows its statements and its failure', async () => {
	const { message, story } = await find(async (world) => {
		await world.client(Pond).add({ id: 'list' });
		await drain(world.client(Pond).list());
	});
	assert.match(message, REJECTED);
	assert.match(story, /select id from fish @ yield\*.*list fails with/s);
	assert.doesNotMatch(story, /list returns/);
});

test('an invalid value shows its own stream and the write behind it, without polls', async () => {
	const { message, story } = await find(async (world) => {
		for (const id of ['f-1', 'f-2']) {
			drain(world.client(Pond).watch({ id })).catch(() => {});
			await world.sleep(5_000);
		}
		await world.client(Pond).add({ id: 'f-1' });
	});
	assert.match(message, /nearest .*select \* from fish/);
	assert.match(story, /insert into fish.*yields 0\.5.*watch fails with FLOTILLA_OUTPUT_INVALID/s);
	assert.equal(story.match(/^select \*/gm)?.length, 2);
	assert.doesNotMatch(story, /f-2/);
});

for (const [id, handler] of Object.entries({
	leader: 'pond as leader of feeder',
	start: 'the start of pond',
	stop: 'the stop of pond',
	added: 'pond on pond@1/added',
})) {
	test(`${handler} shows its rejected statement`, async () => {
		const { message, story } = await find(async (world) => {
			await world.client(Pond).add({ id });
			await world.sleep(2_000);
			await world.faults.stop('pond-1');
		});
		assert.match(message, REJECTED);
		assert.match(story, new RegExp(`from nets @ .*from nets.*\n${handler} fails with`));
	});
}
