// `node poison-process.ts DIRECTORY [submit]`: an app whose poisoned work kills it, as running out of memory would.
import { subscribe } from 'node:diagnostics_channel';
import { writeSync } from 'node:fs';
import { app } from 'flotilla';
import { main, run } from 'flotilla/run';
import poison, { type Handled, handled, Source } from '../../simulation/platform/poison/app.ts';

subscribe(handled, (message) => {
	const { kind, item, isPoison } = message as Handled;
	writeSync(1, `handled ${kind} ${item}\n`);
	if (isPoison) process.kill(process.pid, 'SIGKILL');
});

await main(async ({ arguments: [dataDir = '', submit] }) => {
	const services = poison.services.filter(({ contract }) => contract.name !== 'partner');
	const options = { dataDir, logLevel: 'error', limits: { workCrashes: 2 } } as const;
	const fleet = await run(app('poison', services), options);
	if (submit !== undefined) {
		await fleet.client(Source).submit({ kind: 'job', items: ['poison', 'healthy'] });
	}
	return fleet;
});
