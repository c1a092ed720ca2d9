// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these strings are source code
// Bugs in an app that has a client for its payment provider, and compensates with commands.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Report, simulate, type World } from '@flotilla/simulator';
import { type Edit, edited } from '../../edited.ts';
import { quiet } from '../../quiet.ts';
import { namesOf } from '../../scenarios.ts';
import { Plans } from './contracts.ts';

type Calls = (world: World) => Promise<unknown>;
type Variants = Readonly<Record<string, readonly Edit[]>>;

const app = import.meta.resolve('./app.ts');
const PROVIDER = 'https://pay.example';
const plan = { id: 'p-1' };
const ada = { principal: { subject: 'ada', issuer: 'test', scopes: ['user'] } };
/** The brief workload switches on the checks, the guessed doubles and the aimed faults. */
function run(calls: Calls, edits: readonly Edit[]) {
	return simulate(app, { ...quiet, replacements: edited(app, edits) }, async (world) => {
		await world.runWorkload({ calls: 1, exclude: ['plans.rent'] });
		await calls(world);
		await world.sleep(5_000);
	});
}

async function assertEach(calls: Calls, variants: Variants, expected: readonly string[]) {
	for (const [name, edits] of Object.entries(variants))
		assert.deepEqual(namesOf(await run(calls, edits)), expected, name);
}

const messageOf = ({ warnings }: Report): string => warnings[0]?.message ?? '';

test('the app is clean in generated workloads', async () => {
	for (const seed of [1, 2, 3, 4, 5]) {
		const report = await simulate(app, { seed }, (world) => world.runWorkload({ calls: 30 }));
		assert.deepEqual(namesOf(report), [], `seed ${seed}`);
	}
});

describe('the compensations of a saga', () => {
	const rent: Calls = (world) => world.client(Plans, ada).try.rent(plan);
	const accepting: Calls = (world) => {
		world.double(PROVIDER, () => new Response());
		return rent(world);
	};
	const noRevocation: Edit = ['compensateWith: ({ players }) => players.revoke(rental),', ''];
	const CHECK = "if (!isRefunded) throw new Error('The refund has failed.');";
	const ignoring: Edit = [CHECK, ''];
	const lost = ['billing@1/refund ignores a failed request'];

	test('do not void the rows of one step by deleting those of a later one', async () => {
		const deleting: Edit = ["update slots set state = 'free'", 'delete from slots'];
		await assertEach(accepting, { correct: [] }, []);
		await assertEach(accepting, { missing: [noRevocation, deleting] }, [
			'suspected missing compensation in plans@1/rent',
		]);
	});

	test('may void them by cancelling another row', async () => {
		const voiding: Edit = ["state = 'free'", "state = 'cancelled'"];
		await assertEach(accepting, { voiding: [noRevocation, voiding] }, []);
		const unmatched: Edit = ["'cancelled' where", "'cancelled' where state = 'open' and"];
		await assertEach(accepting, { unmatched: [noRevocation, voiding, unmatched] }, []);
	});

	test('may void them through the row of an earlier step, which a later one has changed too', async () => {
		const parentFirst: Edit = [
			"await s.step('grant',",
			`await s.step('parent', () => call.players.takeSlot(rental), { compensateWith: ({ players }) => players.freeSlot(rental) });
			await s.step('grant',`,
		];
		await assertEach(accepting, { parentFirst: [noRevocation, parentFirst] }, []);
	});

	test('may ignore a failed notice', async () => {
		const notifying = (url: string): readonly Edit[] => [
			[CHECK, `${CHECK} await fetch('${url}', { method: 'POST' });`],
		];
		const chatIsDown: Calls = (world) => {
			world.double('https://chat.example', () => new Response(null, { status: 503 }));
			return accepting(world);
		};
		const variants: Variants = {
			'after its main request': notifying('https://chat.example/refunds'),
		};
		await assertEach(chatIsDown, variants, []);
	});

	const failingOnce: Calls = (world) => {
		const statuses = [503, 200];
		world.double(PROVIDER, () => new Response(null, { status: statuses.pop() ?? 200 }));
		return rent(world);
	};

	test('must not ignore a failed request', async () => {
		const inProcess: Edit = [
			'compensateWith: ({ billing }) => billing.refund(rental)',
			'compensate: () => call.billing.refund(rental)',
		];
		await assertEach(failingOnce, { command: [], function: [inProcess] }, []);
		await assertEach(failingOnce, { command: [ignoring], function: [ignoring, inProcess] }, lost);
	});

	test('get the line that uses the client, and a dismissal there', async () => {
		const message = messageOf(await run(failingOnce, [ignoring]));
		assert.match(message, /sent .*fetch.*\n +from .*#post.*\n +from +\S+app\.ts.*provider\.refund/);
		assert.match(message, /write above \S+app\.ts/);
		const dismissal: Edit = [
			'const isRefunded =',
			'// flotilla-ignore ignored-condition: reconciled each night\nconst isRefunded =',
		];
		await assertEach(failingOnce, { dismissed: [ignoring, dismissal] }, []);
	});

	test('see a request fail in a generated workload', async () => {
		const only = ['network.reset/behind a proxy for billing@1/refund#0'];
		const namesWith = async (...edits: readonly Edit[]) => {
			const options = { ...quiet, faults: ['network.reset'], only } as const;
			const report = await simulate(
				app,
				{ ...options, replacements: edited(app, edits) },
				(world) => {
					world.double(PROVIDER, () => new Response());
					return world.runWorkload({ calls: 20 });
				},
			);
			assert.deepEqual(
				report.faults.map(({ id }) => id),
				only,
			);
			return namesOf(report);
		};
		assert.deepEqual(await namesWith(), []);
		assert.deepEqual(await namesWith(ignoring), lost);
	});
});
