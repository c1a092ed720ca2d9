import { paintError } from './paint.ts';
import { printable } from './printable.ts';

/** Prints a warning of a collector, which may quote a sender. */
export function warn(warning: string): void {
	console.error(paintError('yellow', printable(warning)));
}
