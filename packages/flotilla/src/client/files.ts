import type { Operation } from '../contract/compile-operations.ts';
import { type Download, downloadOf } from '../contract/file-values.ts';
import { notFromGateway } from './failure.ts';

/**
 * Makes the body of a command with files. The other fields are parts in JSON, which keeps their types and line ends.
 *
 * @param reject Throws for a field whose value is no file.
 */
export function formOf(
	{ files }: Operation,
	fields: object,
	reject: (field: string) => never,
): FormData {
	const form = new FormData();
	for (const [field, value] of Object.entries(fields)) {
		if (!files?.fields.has(field)) {
			form.append(field, new Blob([JSON.stringify(value)], { type: 'application/json' }));
			continue;
		}
		// As an input in which no file is chosen.
		if (value?.length === 0) form.append(field, '');
		for (const file of [value].flat()) {
			const blob = typeof file?.text === 'string' ? new Blob([file.text], file) : file;
			if (typeof blob?.stream !== 'function' || !('size' in blob)) reject(field);
			form.append(field, blob, file.name || 'file');
		}
	}
	return form;
}

/** @throws {FlotillaError} `FLOTILLA_HTTP_FAILED`: the response is no file of the gateway. */
export function openDownload(operation: Operation, { headers, body, status }: Response): Download {
	const [, name] = /filename\*=UTF-8''(.+)/.exec(headers.get('content-disposition') ?? '') ?? [];
	if (name === undefined || body === null) {
		body?.cancel().catch(() => {});
		throw notFromGateway(operation, status);
	}
	const type = headers.get('content-type') ?? '';
	const sizeBytes = Number(headers.get('content-length'));
	return downloadOf({ name: decodeURIComponent(name), type, sizeBytes }, () => body);
}
