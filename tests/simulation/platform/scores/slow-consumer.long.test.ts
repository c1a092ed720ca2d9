import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSeed, simulation } from '@flotilla/simulator';
import { Games, League } from './contracts.ts';

const [MINUTES, EVENTS_A_MINUTE] = [60, 30];

test('a consumer that is slower than its producer for an hour delays nobody and misses nothing', async () => {
	const options = { instances: 'one process', faults: 'none', forMs: MINUTES * 60_000 } as const;
	const hour = simulation('an hour', import.meta.resolve('./app.ts'), options, async (world) => {
		const [games, league] = [world.client(Games), world.client(League)];
		let [produced, consumed] = [0, 0];
		const produce = async (): Promise<void> => {
			while (produced < MINUTES * EVENTS_A_MINUTE) {
				await world.sleep(60_000);
				const { token } = await games.score({
					player: 'ada',
					points: produced,
					times: EVENTS_A_MINUTE,
				});
				const [total] = await league.totals({ after: [token] });
				produced += EVENTS_A_MINUTE;
				assert.equal(total?.events, produced);
			}
			assert.ok(consumed > 0 && consumed < produced / 5, 'the consumer was not slow');
		};
		const consume = async (): Promise<void> => {
			for await (const { data } of league.follow({})) {
				assert.equal(data.points, consumed++);
				if (consumed === MINUTES * EVENTS_A_MINUTE) return;
				if (produced < MINUTES * EVENTS_A_MINUTE) await world.sleep(20_000);
			}
			assert.fail('the stream has ended');
		};
		await Promise.all([produce(), consume()]);
	});
	assert.deepEqual((await runSeed(hour, { seed: 1 })).failures, []);
});
