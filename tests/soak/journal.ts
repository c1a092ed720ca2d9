import { appendFileSync } from 'node:fs';

/** The record of a soak: `soak.log` beside the logs of its processes. */
export class Journal {
	readonly directory: string;
	readonly violations: string[] = [];

	constructor(directory: string) {
		this.directory = directory;
	}

	note(text: string): void {
		appendFileSync(`${this.directory}/soak.log`, `${new Date().toISOString()} ${text}\n`);
	}

	/** Notes a line, and prints it. */
	say(text: string): void {
		this.note(text);
		console.log(`${new Date().toISOString().slice(11, 19)} ${text}`);
	}

	violation(text: string): void {
		this.violations.push(text);
		this.say(`VIOLATION: ${text}`);
	}
}
