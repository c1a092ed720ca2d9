import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type SimulateOptions, simulate, type World } from '@flotilla/simulator';
import { Clients, ORIGIN, senders, type Way } from './clients.ts';

const app = import.meta.resolve('./clients.ts');
const quiet = { seed: 1, instances: 1, clients: 1, faults: 'none' } as const;
const send = (world: World, way: Way): Promise<string> => world.client(Clients).send({ way });
const reply = (): Response =>
	new Response('thanks', { status: 201, headers: { 'x-reply': 'yes' } });

/** Runs a scenario twice, which must pass with one hash. */
async function holds(scenario: (world: World) => Promise<void>, options: SimulateOptions = quiet) {
	const first = await simulate(app, options, scenario);
	assert.deepEqual(first.failures, []);
	assert.equal((await simulate(app, options, scenario)).traceHash, first.traceHash);
}

// These come first, because Node prepares each internal only once in a thread.
test('a handler that pipes a web stream is no escape', () =>
	holds(async (world) => {
		world.double(ORIGIN, reply);
		assert.equal(await send(world, 'web streams'), 'thanks');
	}));

test('the first use of other internals of Node is none either', () =>
	holds(async (world) => {
		assert.equal(await send(world, 'lazy internals'), 'ERR_ASSERTION,ERR_ASSERTION,a,true,2,c');
	}));

for (const way of Object.keys(senders) as Way[]) {
	test(`${way} reaches the double of its origin`, () =>
		holds(async (world) => {
			const seen: unknown[] = [];
			world.double(ORIGIN, async (request) => {
				seen.push([
					request.method,
					request.url,
					request.headers.get('x-note'),
					await request.text(),
				]);
				return reply();
			});
			const results = await Promise.all([send(world, way), send(world, way)]);
			assert.deepEqual(results, Array(2).fill('201 yes thanks'));
			assert.deepEqual(seen, Array(2).fill(['POST', `${ORIGIN}/notes?a=1`, 'one', 'hello']));
		}));
}

test('the origin of node:http has its protocol and its port, and a redirect is only a response', () =>
	holds(async (world) => {
		world.double('http://partner.example:8080', () => Response.redirect(ORIGIN));
		assert.equal(await send(world, 'http'), '302 undefined ');
	}));

test('a form with a file arrives, and its boundary leaves the hash alone', () =>
	holds(async (world) => {
		world.double(ORIGIN, async (request) => new Response((await request.formData()).get('file')));
		assert.equal(await send(world, 'form'), '200 null hello');
	}));

test('the timeouts of clients run in virtual time', () =>
	holds(async (world) => {
		world.double(ORIGIN, () => world.sleep(3_000).then(reply));
		assert.equal(await send(world, 'https with a timeout'), 'timed out');
		assert.equal(await send(world, 'https with a signal'), 'ABORT_ERR');
		assert.equal(await send(world, 'undici with a timeout'), 'UND_ERR_HEADERS_TIMEOUT');
	}));

for (const way of ['https', 'undici request'] as const) {
	test(`a broken connection is ECONNRESET for ${way}, and explains the error of its handler`, () =>
		holds(async (world) => {
			let effects = 0;
			world.double(ORIGIN, () => {
				effects++;
				world.faults.reset('clients-1', ORIGIN);
				return reply();
			});
			assert.equal(await send(world, way), 'ECONNRESET');
			assert.equal(effects, 1);
			await assert.rejects(world.client(Clients).sendOrFail({ way }));
		}));

	test(`${way} without a double fails the run with the line to add`, async () => {
		const { failures } = await simulate(app, quiet, async (world) => void (await send(world, way)));
		assert.equal(failures[0]?.kind, 'escape');
		assert.match(failures[0].message, /world\.double\('https:\/\/partner\.example'/);
	});
}

test('a request that fetch could not send fails the run', async () => {
	const { failures } = await simulate(app, quiet, async (world) => {
		world.double(ORIGIN, reply);
		await send(world, 'https with a body in a GET');
	});
	assert.equal(failures[0]?.name, 'node:http for GET with a body');
});
