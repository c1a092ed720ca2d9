import assert from 'node:assert/strict';
import { report } from '../scaling/commands.ts';

/** A command for the container of the console. The base image of the experiment has no `cat`. */
export const PRINT_TOKEN = `node -p "fs.readFileSync('/data/console/telemetry/console-token', 'utf8')"`;

/** Reports whether the console sees exactly these pods or containers, and has traces of orders. */
export async function reportConsole(
	url: string,
	token: string,
	machines: readonly string[],
): Promise<void> {
	const read = async (path: string): Promise<string> => {
		const response = await fetch(`${url}/api/v1/${path}`, {
			headers: { authorization: `Bearer ${token}` },
		});
		const body = await response.text();
		assert.ok(response.ok, body);
		return body;
	};
	const { processes, unreachable } = JSON.parse(await read('fleet'));
	const seen = processes.map(({ machine }: { machine: string }) => machine).sort();
	const hasTraces = (await read('traces')).includes('orders');
	report(
		{ step: 'ask the console', expected: machines.length, seen, unreachable, hasTraces },
		`${seen}` === `${machines.toSorted()}` && unreachable.length === 0 && hasTraces,
	);
}
