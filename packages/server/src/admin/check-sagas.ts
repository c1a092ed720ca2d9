import { adminClient, pages, SagasAdmin } from 'flotilla/admin';
import { type ReplayVerdict, sagaChecker } from 'flotilla/internal/run';
import { runLimitsOf } from '../config/limits.ts';
import { exitCodes } from '../exit-codes.ts';
import { openProject } from '../project/open-project.ts';
import { printRows } from '../terminal/print-rows.ts';
import { quantity } from '../terminal/quantity.ts';
import { connectTo, type TargetArguments } from './operations-port.ts';
import { requireComplete } from './print-page.ts';

export interface CheckArguments extends TargetArguments {
	readonly service?: string;
}

/** The sagas of one command that have the same problem. */
interface Finding extends Extract<ReplayVerdict, { readonly problem: string }> {
	readonly command: string;
	readonly example: string;
	sagas: number;
}

/** Journals may be large. */
const PAGE_ITEMS = 50;

/** `flotilla sagas check`: replays the journals of a live app against the app at `path`. */
export async function checkSagas(path: string | undefined, options: CheckArguments): Promise<void> {
	const client = adminClient(SagasAdmin, connectTo(options));
	const { app, settings } = await openProject(path, {});
	const check = sagaChecker(app, {
		limits: runLimitsOf(settings),
		...(settings.encryptionKey && { encryptionKey: settings.encryptionKey }),
		...(settings.settings && { settings: settings.settings }),
	});
	const findings = new Map<string, Finding>();
	let total = 0;
	const place = { service: options.service, limit: PAGE_ITEMS };
	for await (const page of pages((one) => client.journals({}, one), place)) {
		requireComplete(page);
		total += page.items.length;
		const checks = page.items.map(async (saga) => {
			const result = await check(saga);
			if (result.verdict === 'compatible') return;
			const { id: example, command } = saga;
			const key = `${command} ${result.problem}`;
			const finding = findings.get(key) ?? { ...result, command, example, sagas: 0 };
			findings.set(key, finding);
			finding.sagas++;
		});
		await Promise.all(checks);
	}
	const rows = [...findings.values()];
	printRows(rows, options.json, () => textOf(rows, total));
	if (rows.length > 0) process.exitCode = exitCodes.found;
}

function textOf(findings: readonly Finding[], total: number): string {
	const lines = findings.map(({ verdict, command, sagas, example, problem }) => {
		const what = verdict === 'unchecked' ? 'could not be checked' : 'cannot continue';
		return `${command}: ${quantity(sagas, 'saga')} ${what}, such as ${example}: ${problem}.`;
	});
	const compatible = findings.reduce((left, { sagas }) => left - sagas, total);
	return [
		...lines,
		`This code can continue ${compatible} of ${quantity(total, 'unfinished saga')}.`,
	].join('\n');
}
