import type { Operation } from '../contract/compile-operations.ts';
import type {
	DescribeFiles,
	FileField,
	FileRules,
	OperationFiles,
} from '../contract/file-fields.ts';
import { chosenFiles, type Download, downloadOf } from '../contract/file-values.ts';
import type { JsonSchema } from '../contract/schema.ts';
import { notFromGateway } from './failure.ts';
import { reject as rejectField } from './request.ts';

/** Reads the marks that `file()` and `download()` leave in the JSON Schemas of an operation. */
export const describeFiles: DescribeFiles<Operation> = (input, output) => {
	const fields = new Map<string, FileField>();
	for (const [name, json] of Object.entries(
		(input?.json.properties ?? {}) as Record<string, JsonSchema>,
	)) {
		const isList = json.type === 'array';
		const rules = ((isList ? json.items : json) as JsonSchema | undefined)?.['x-file'] as FileRules;
		if (rules) fields.set(name, { ...rules, isList, maxFiles: isList ? Number(json.maxItems) : 1 });
	}
	const download = output?.json['x-download'] as OperationFiles<Operation>['download'];
	return {
		fields,
		download,
		// Only the gateway knows when the files of a call have arrived. It applies the timeout from then on.
		...(fields.size > 0 && { formOf, timeoutMs: Infinity }),
		...(download && { decode: openDownload }),
	};
};

/** The fields beside the files are parts in JSON, which keeps their types and line ends. */
function formOf(fields: object, operation: Operation): FormData {
	const form = new FormData();
	for (const [field, value] of Object.entries(fields)) {
		if (!operation.files?.fields.has(field)) {
			form.append(field, new Blob([JSON.stringify(value)], { type: 'application/json' }));
			continue;
		}
		const files = chosenFiles(value) as readonly File[];
		// As an input in which no file is chosen.
		if (files.length === 0) form.append(field, '');
		for (const file of files) {
			const blob = typeof file?.text === 'string' ? new Blob([file.text as never], file) : file;
			if (typeof blob?.stream !== 'function' || !('size' in blob))
				rejectField(operation, field, 'expected a File or a Blob');
			form.append(field, blob, file.name || 'file');
		}
	}
	return form;
}

/** @throws {FlotillaError} `FLOTILLA_HTTP_FAILED`: the response is no file of the gateway. */
function openDownload({ headers, body, status }: Response, operation: Operation): Download {
	const [, name] = /filename\*=UTF-8''(.+)/.exec(headers.get('content-disposition') ?? '') ?? [];
	if (name === undefined || body === null) {
		body?.cancel().catch(() => {});
		throw notFromGateway(operation, status);
	}
	const type = headers.get('content-type') ?? '';
	const sizeBytes = Number(headers.get('content-length'));
	return downloadOf({ name: decodeURIComponent(name), type, sizeBytes }, () => body);
}
