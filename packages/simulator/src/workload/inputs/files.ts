import type { TextFile } from 'flotilla/files';
import type { Operation } from 'flotilla/internal';
import type { Choices } from '../choices.ts';
import type { Schema } from './literals.ts';

/** Few, so that they repeat. */
const NAMES = ['a.txt', 'b.pdf', 'Übersicht 2.png', '../c'];
const TEXTS = ['first', 'second', 'a,1\nb,2\n', ''];
const TYPES_OF_FAMILIES: Readonly<Record<string, string>> = {
	'image/*': 'image/png',
	'audio/*': 'audio/mpeg',
	'video/*': 'video/mp4',
};

/** Makes a file for a `file()` field. It is plain data, so a saved call can repeat it. */
export function generatedFile(rules: NonNullable<Schema['x-file']>, choices: Choices): TextFile {
	const type = choices.pick(rules.types ?? ['text/plain', 'application/pdf']);
	return {
		name: choices.pick(NAMES),
		type: TYPES_OF_FAMILIES[type] ?? type.replace('*', 'plain'),
		text: choices.pick(TEXTS).slice(0, rules.maxBytes),
	};
}

/** Returns an input as its schema sees it, after the client has uploaded its files. */
export function asUploaded({ files }: Operation, input: unknown): unknown {
	if (!files?.fields.size) return input;
	const stored = (file: Partial<TextFile>) =>
		typeof file?.text === 'string'
			? {
					name: file.name,
					type: file.type,
					sizeBytes: Buffer.byteLength(file.text),
					checksum: '',
					'~object': '',
				}
			: file;
	const fields = Object.entries(input as object).map(([name, value]) => {
		if (!files.fields.has(name)) return [name, value];
		return [name, Array.isArray(value) ? value.map(stored) : stored(value)];
	});
	return Object.fromEntries(fields);
}
