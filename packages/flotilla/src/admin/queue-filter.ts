import { z } from 'zod';

/** The fields that select both jobs and sagas. An item must match all fields that are set. */
export interface QueueFilter {
	readonly id?: string | undefined;
	/** The address of a command, `orders@1/checkOut`, or only its name, `checkOut`. */
	readonly command?: string | undefined;
	/** A part of the last error, in the same case. For a saga also the whole code of its declared error. */
	readonly error?: string | undefined;
	/** Whether the part in `error` matches in any case. SQLite knows only the cases of ASCII letters. */
	readonly ignoreCase?: boolean | undefined;
	/** Created at this time or later, in whole milliseconds since 1970. */
	readonly sinceMs?: number | undefined;
	/** Created before this time. */
	readonly untilMs?: number | undefined;
}

/** An empty text is rejected: an unset shell variable must not widen a bulk action. */
export const filterText: z.ZodOptional<z.ZodString> = z
	.string()
	.min(1)
	.regex(/^[^\0]*$/, 'Must not contain a null character')
	.optional();

/** The schemas of the fields of a `QueueFilter`. */
export const queueFilterFields: {
	readonly [Field in keyof QueueFilter]-?: z.ZodType<QueueFilter[Field]>;
} = {
	id: filterText,
	command: filterText.describe('The address of a command, or only its name.'),
	error: filterText.describe('A part of the last error.'),
	ignoreCase: z.boolean().optional().describe('Whether the part of the error matches in any case.'),
	sinceMs: z.int().optional().describe('Created at this time or later, in ms since 1970.'),
	untilMs: z.int().optional().describe('Created before this time, in ms since 1970.'),
};
