import type { Notes } from './notes.ts';
import type { Selection } from './selection.ts';

/** The state that the readers of both formats share with the command. */
export interface Reading {
	readonly notes: Notes;
	readonly selection: Selection;
}
