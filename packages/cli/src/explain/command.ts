import { paint, UsageError } from '@flotilla/server/cli';
import type { Command } from 'commander';
import { type ErrorCode, errorTable } from 'flotilla/internal/commands';

const allCodes = Object.keys(errorTable) as ErrorCode[];
const effects = {
	none: 'nothing took effect',
	unknown: 'it may have taken effect',
	done: 'it took effect',
} as const;

/** `flotilla explain`: describes an error code. */
export function addExplain(cli: Command): void {
	cli
		.command('explain')
		.description('Explain an error code and how to fix it')
		.argument('[CODE]', 'such as FLOTILLA_TX_NESTED or tx-nested (default: all codes)')
		.option('--json', 'print one JSON object per code')
		.addHelpText(
			'after',
			'\nExamples:\n  flotilla explain FLOTILLA_LOCKED\n  flotilla explain | grep TX',
		)
		.action((code: string | undefined, { json = false }: { readonly json?: boolean }) => {
			const codes = code === undefined ? allCodes : [find(code)];
			for (const one of codes) {
				if (json) console.log(JSON.stringify({ code: one, ...errorTable[one] }));
				else console.log(code === undefined ? `${one}  ${errorTable[one].when}` : page(one));
			}
		});
}

/** @throws {UsageError} There is no such code. The message names similar ones. */
function find(typed: string): ErrorCode {
	const name = typed.toUpperCase().replaceAll('-', '_');
	const code = name.startsWith('FLOTILLA_') ? name : `FLOTILLA_${name}`;
	if (Object.hasOwn(errorTable, code)) return code as ErrorCode;
	const words = code.split('_').slice(1);
	const alike = allCodes.filter((one) => words.some((word) => one.includes(word)));
	const hint =
		alike.length === 0 ? 'See flotilla explain for all of them.' : `Like it: ${alike.join(', ')}.`;
	throw new UsageError(`There is no error code '${typed}'. ${hint}`);
}

function page(code: ErrorCode): string {
	const { when, effect, status, remedy } = errorTable[code];
	return [
		paint('bold', code),
		`  ${when}`,
		'',
		`  Effect:      ${effect}: ${effects[effect]}, unless the error itself says otherwise`,
		`  At the gateway: HTTP ${status}`,
		`  What to do:  ${remedy}`,
		`  Reference:   docs/reference/errors.md#${code.toLowerCase()}`,
	].join('\n');
}
