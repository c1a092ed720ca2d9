import { after } from 'node:test';
import { databaseSuite, serviceSuite } from '@flotilla/conformance';
import { TestMembers } from '../../../packages/flotilla/src/features/replication/testing-members.ts';

const group = await TestMembers.start();
after(() => group[Symbol.asyncDispose]());

// The tests take turns at the members, so they meet leaders and followers.
let count = 0;
const memberOf = (number: number): string => 'abc'.charAt(number % 3);

databaseSuite('Replicated SQLite', async () => {
	const number = count++;
	const open = (offset: number) => group.open(memberOf(number + offset), `test-${number}`);
	const database = await open(0);
	return {
		database,
		reopen: () => open(1),
		openAnother: () => open(2),
		close: () => database.close(),
	};
});

// Thousands of commits, one after another: `npm run soak -- replicated`.
if (process.argv.includes('--services')) {
	serviceSuite('replicated SQLite', async () => {
		const number = count++;
		const openings = new Map<string, number>();
		const open = async (name: string) => {
			const opening = (openings.get(name) ?? number) + 1;
			openings.set(name, opening);
			return Object.assign(await group.open(memberOf(opening), `${name}-${number}`), { name });
		};
		return { databases: { open }, dataDir: `${group.directory}/${number}`, close: async () => {} };
	});
}
