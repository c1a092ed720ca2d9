import type { FileTransfers, StoredFile } from 'flotilla/internal';
import { signedUrlPrefix } from 'flotilla/internal/files';
import type { HandlerParts } from '../handler-parts.ts';
import type { Reachable } from '../reachable.ts';
import type { RequestContext, ResponseHeaders } from '../request-context.ts';
import { checkEncoding } from '../request-head.ts';
import type { RouteTable, Serve } from '../route-table.ts';
import type { AllowedMethods, Endpoint, Route } from '../routes.ts';
import { FileForm } from './file-form.ts';
import { respondWithFile } from './file-response.ts';
import { loadMultipartParser, type MultipartParser } from './multipart.ts';
import { UploadBody } from './upload-body.ts';

const signedPath = `${signedUrlPrefix}/{service}/{token}`;
/** The URL is the credential. */
const signedRoute: Reachable = { address: signedPath, auth: 'public' };

/** All that a gateway does with files. It is loaded only for an app with a bucket. */
export class FileRoutes {
	readonly #parts: HandlerParts;
	/** Present if an operation takes a file. */
	readonly #parser: MultipartParser;

	/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the parser of forms is needed, but not installed. */
	static async load(parts: HandlerParts, endpoints: readonly Endpoint[]): Promise<FileRoutes> {
		const taker = endpoints
			.flatMap(({ routes }) => routes)
			.find(({ operation }) => operation.files?.fields.size);
		const parser = taker && (await loadMultipartParser(taker.operation.address));
		return new FileRoutes(parts, parser as MultipartParser);
	}

	private constructor(parts: HandlerParts, parser: MultipartParser) {
		this.#parts = parts;
		this.#parser = parser;
	}

	/** Returns the form of a request; `undefined` if its body is of another type. */
	formOf(route: Route, context: RequestContext): FileForm | undefined {
		const isMultipart = /^multipart\/form-data[\t ]*(?:;|$)/i.test(
			context.request.headers['content-type'] ?? '',
		);
		if (!isMultipart || !route.operation.files?.fields.size) return undefined;
		checkEncoding(context.request);
		return new FileForm(route, context, { ...this.#parts, parser: this.#parser });
	}

	/** Responds with the result of a query whose output is a `download()`. */
	respondWithResult(
		context: RequestContext,
		result: unknown,
		headers: ResponseHeaders,
	): Promise<void> {
		const tenant = context.admission?.principal?.tenant;
		const inline = context.operation?.files?.download?.inline === true;
		return respondWithFile(context, this.#parts, {
			file: result as StoredFile,
			tenant,
			inline,
			headers,
		});
	}

	/** Adds the route of signed URLs. */
	addTo(table: RouteTable<Serve>, allowed: AllowedMethods): void {
		table.add(['GET', 'PUT'], signedPath, async (context, { service, token }) => {
			context.route = signedPath;
			context.reachable = signedRoute;
			context.admission = await this.#parts.pipeline.admit(signedRoute, context.gatewayRequest());
			const transfers = this.#parts.fleet.files as FileTransfers;
			const url = `${signedUrlPrefix}/${service}/${token}`;
			if (context.request.method === 'PUT') return this.#receive(context, transfers, url);
			return respondWithFile(context, this.#parts, await transfers.grantOf('GET', url));
		});
		allowed.addPaths([signedPath], 'GET', 'PUT');
	}

	async #receive(context: RequestContext, transfers: FileTransfers, url: string): Promise<void> {
		const { service, tenant, ticket, name, ...rules } = await transfers.grantOf('PUT', url);
		checkEncoding(context.request);
		const bound = { max: rules.maxBytes, setBy: 'the `maxBytes` of its URL' };
		using content = new UploadBody(context, this.#parts, bound);
		const type = context.request.headers['content-type'];
		const reserve = (bytes: number) => content.reserve(bytes);
		await transfers.send(service, { content, name, type, tenant, ticket, rules, reserve });
		context.respond(204, { 'cache-control': 'no-store' });
	}
}
