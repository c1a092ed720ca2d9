import { createInterface } from 'node:readline';

/** Asks on standard error. Only `y` or `yes` confirms; the end of the input and Ctrl-C decline. */
export async function confirm(question: string): Promise<boolean> {
	const lines = createInterface({ input: process.stdin, output: process.stderr });
	lines.setPrompt(`${question} [y/N] `);
	lines.prompt();
	try {
		for await (const line of lines) return /^y(es)?$/i.test(line.trim());
		return false;
	} finally {
		lines.close();
	}
}
