import { isUtf8 } from 'node:buffer';
import { malformed, tooLarge, unsupported } from '@flotilla/http';
import type { FileField, FileTransfers, Operation, StoredFile } from 'flotilla/internal';
import { type BodyBounds, largestBody, ofSender, tighter } from '../body-size.ts';
import type { HandlerParts } from '../handler-parts.ts';
import { fixedLimits } from '../limits.ts';
import { parsePairs } from '../query-string.ts';
import type { RequestContext } from '../request-context.ts';
import type { RequestInput, RequestParts } from '../request-input.ts';
import type { Route } from '../routes.ts';
import { parseStrictJson, shortened } from '../strict-json.ts';
import { type FormPart, formParts, type MultipartParser } from './multipart.ts';
import { UploadBody } from './upload-body.ts';

type FormParts = HandlerParts & { readonly parser: MultipartParser };

/** The fields of one multipart request. Each file goes to the bucket of the service while it arrives. */
export class FileForm {
	readonly #operation: Operation;
	readonly #input: RequestInput;
	readonly #fields: ReadonlyMap<string, FileField>;
	readonly #context: RequestContext;
	readonly #parts: FormParts;
	/** For all fields together that are no files. */
	readonly #bounds: BodyBounds;
	readonly #files = new Map<string, StoredFile[]>();
	readonly #texts = new URLSearchParams();
	readonly #values = new Map<string, unknown>();
	#fieldBytes = 0;

	constructor({ operation, input }: Route, context: RequestContext, parts: FormParts) {
		this.#operation = operation;
		this.#input = input;
		this.#fields = operation.files?.fields ?? new Map();
		this.#context = context;
		this.#parts = parts;
		this.#bounds = ofSender(largestBody({}, parts.limits), context);
	}

	/** @throws {FlotillaError} What `formParts` and `FileTransfers.send` throw. */
	async receive(): Promise<Pick<RequestParts, 'form' | 'body' | 'files'>> {
		const { bytes } = this.#bounds;
		const entries = tighter(this.#bounds.entries, {
			max: fixedLimits.fileFormParts,
			setBy: "fixed limit 'fileFormParts'",
		});
		const max = this.#fields
			.values()
			.reduce((sum, one) => sum + one.maxBytes * one.maxFiles, bytes.max);
		const setBy = 'the `maxBytes` of its files allow no more';
		using body = new UploadBody(this.#context, this.#parts, { max, setBy });
		const contentType = this.#context.request.headers['content-type'] ?? '';
		for await (const part of formParts(this.#parts.parser, body, { contentType, entries })) {
			const field = this.#fields.has(part.field) ? part.field : part.field.replace(/\[\d*\]$/, '');
			const rules = this.#fields.get(field);
			if (rules === undefined) await this.#takeField(part, body);
			else await this.#takeFile({ ...part, field }, rules, body);
		}
		const files = [...this.#files].flatMap(([field, list]) => {
			const value = this.#fields.get(field)?.isList ? list : list[0];
			return value === undefined ? [] : [[field, value]];
		});
		return {
			form: parsePairs(this.#texts.toString(), 'The form'),
			body: Object.fromEntries(this.#values),
			files: Object.fromEntries(files),
		};
	}

	/** Deletes the files if the request fails. After an effect of its command, a job or a saga may still need them. */
	async discardingOnFailure<T>(step: Promise<T>, failures: 'any' | 'without effect'): Promise<T> {
		try {
			return await step;
		} catch (error) {
			if (failures === 'any' || (error as { readonly effect?: string })?.effect === 'none')
				await this.#transfers.discard([...this.#files.values()].flat(), this.#tenant);
			throw error;
		}
	}

	get #transfers(): FileTransfers {
		return this.#parts.fleet.files as FileTransfers;
	}

	get #tenant(): string | undefined {
		return this.#context.admission?.principal?.tenant;
	}

	async #takeFile(part: FormPart, rules: FileField, body: UploadBody): Promise<void> {
		const { field, fileName, type, content } = part;
		const list = this.#files.getOrInsert(field, []);
		// A browser sends this for an input in which no file is chosen.
		if (!fileName && (await part.isEmpty())) return;
		if (fileName === undefined)
			unsupported(`The field '${field}' of the form must be a file, with a filename.`);
		if (list.length >= rules.maxFiles)
			malformed(
				`The field '${field}' of the form takes at most ${rules.maxFiles} ${rules.maxFiles === 1 ? 'file' : 'files'}.`,
			);
		const reserve = (bytes: number) => body.reserve(this.#fieldBytes + bytes);
		// Browsers escape a quotation mark so.
		const sent = {
			content,
			name: fileName.replaceAll('%22', '"'),
			type,
			rules,
			tenant: this.#tenant,
			reserve,
		};
		list.push(await this.#transfers.send(this.#operation.service, sent));
	}

	/** OpenAPI sends an object as a part in JSON, and the typed client sends every value so. */
	async #takeField({ field, fileName, type, content }: FormPart, body: UploadBody): Promise<void> {
		const isJson = type === 'application/json' || this.#input.takesOnlyJson(field);
		if (fileName && type !== 'application/json')
			unsupported(`The field '${shortened(field)}' of the form is a file.`);
		let bytes = Buffer.alloc(0);
		let length = 0;
		this.#fieldBytes += field.length;
		for await (const chunk of content) {
			this.#fieldBytes += chunk.length;
			if (this.#fieldBytes > this.#bounds.bytes.max) break;
			body.reserve(2 * this.#fieldBytes);
			if (length + chunk.length > bytes.length)
				bytes = Buffer.concat([bytes], 2 * length + chunk.length);
			length += chunk.copy(bytes, length);
		}
		if (this.#fieldBytes > this.#bounds.bytes.max)
			throw tooLarge(this.#bounds.bytes, 'bytes beside its files');
		const whole = bytes.subarray(0, length);
		if (this.#values.has(field) || (isJson && this.#texts.has(field)))
			malformed(`The form has the field '${shortened(field)}' twice.`);
		if (isJson) {
			// The parser rejects dangerous keys, so it has to see this one too.
			parsePairs(encodeURIComponent(field.toWellFormed()), 'The form');
			this.#values.set(field, parseStrictJson(whole, this.#bounds));
		} else if (isUtf8(whole)) this.#texts.append(field, whole.toString());
		else malformed(`The field '${shortened(field)}' of the form is not UTF-8.`);
	}
}
