import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { rejectIfInUse } from './session.ts';

const url = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = url === '' && 'FLOTILLA_POSTGRES_URL is not set';

test('a service is in use although no shared connection has its name', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const id = randomUUID().slice(0, 8);
	const names = [`first-${id}`, `second-${id}`] as const;
	const openBoth = async (stack: AsyncDisposableStack, isTool: boolean) => {
		const engine = postgres({ url, layout: 'schema' });
		const options = { directory: '', among: 2, together: names, isTool };
		const open = async (name: string) =>
			stack.adopt(await engine.open(name, options), (database) => database.close());
		return [await open(names[0]), await open(names[1])] as const;
	};
	const running = opened.use(new AsyncDisposableStack());
	await openBoth(running, false);
	const sinceMs = performance.now();
	const [, second] = await openBoth(opened, true);
	opened.defer(() =>
		second.exclusive((session) => session.script(`drop schema first_${id}, second_${id}`)),
	);
	await assert.rejects(rejectIfInUse(second, sinceMs), /is in use/);
	await running.disposeAsync();
	await rejectIfInUse(second, sinceMs);
});
