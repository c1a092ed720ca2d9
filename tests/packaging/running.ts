import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';

/** The timeout for tasks that take a second or two on an idle machine. */
const LIMIT_MS = 60_000;

/** A running command. Disposing of it stops it. */
export interface Running extends AsyncDisposable {
	/** Waits until the output matches. Fails if the command ends first. */
	says(pattern: RegExp): Promise<RegExpExecArray>;
	/** Waits until the output so far satisfies a condition. Fails if the command ends first. */
	until(isSo: (output: string) => boolean): Promise<void>;
	output(): string;
	/** Sends the signal to the command and all processes that it started. @returns Its exit code. */
	stop(signal: NodeJS.Signals): Promise<number | null>;
}

/** Starts a line as a terminal does: in its own process group, which receives Ctrl-C. */
export function startInShell(line: string, cwd: string, env: NodeJS.ProcessEnv): Running {
	const child = spawn('sh', ['-c', `exec ${line}`], {
		cwd,
		env,
		detached: true,
		stdio: ['ignore', 'pipe', 'pipe'],
	});
	let output = '';
	let hasEnded = false;
	const listeners = new Set<() => void>();
	const report = () => {
		for (const listener of listeners) listener();
	};
	for (const stream of [child.stdout, child.stderr]) {
		stream.setEncoding('utf8').on('data', (text: string) => {
			output += text;
			report();
		});
	}
	const ended = new Promise<number | null>((resolve) => {
		child.once('close', (code) => {
			hasEnded = true;
			resolve(code);
			report();
		});
	});
	const stop = (signal: NodeJS.Signals): Promise<number | null> => {
		assert.ok(child.pid !== undefined);
		if (!hasEnded) process.kill(-child.pid, signal);
		return ended;
	};
	const until = (isSo: (output: string) => boolean): Promise<void> =>
		new Promise((resolve, reject) => {
			const look = () => settle(isSo(output), hasEnded && 'ended too early');
			const late = setTimeout(() => settle(false, 'takes too long'), LIMIT_MS);
			const settle = (isDone: boolean, problem: string | false) => {
				if (!isDone && problem === false) return;
				listeners.delete(look);
				clearTimeout(late);
				if (isDone) resolve();
				else reject(new Error(`$ ${line}\n${problem}:\n${output}`));
			};
			listeners.add(look);
			look();
		});
	return {
		says: async (pattern) => {
			await until((text) => pattern.test(text));
			return pattern.exec(output) as RegExpExecArray;
		},
		until,
		output: () => output,
		stop,
		[Symbol.asyncDispose]: async () => void (await stop('SIGKILL')),
	};
}
