import { type Contract, FlotillaError, type InputOf, type Principal, type Schema } from 'flotilla';
import { type Operation, wireForm, wireSchema } from 'flotilla/internal';

/** The request whose result is transformed. */
export interface TransformCall {
	/** The authenticated caller; `undefined` for a guest. */
	readonly principal: Principal | undefined;
	/** The value of `X-Request-Id`. A body that contains it never has the same digest twice, so never gets 304. */
	readonly requestId: string;
}

/** Another form for the REST response of an operation. Made by `transform`. */
export interface Transform {
	/** The operation: `orders@1/get`. */
	readonly address: string;
	readonly output: NonNullable<Operation['output']>;
	readonly map: (response: never, call: TransformCall) => unknown;
}

/** The results of those operations that have a route and a single result, by name. */
type ResponsesOf<Operations> = {
	[Name in keyof Operations as Operations[Name] extends {
		readonly output: Schema;
		readonly http: unknown;
	}
		? Name
		: never]: Operations[Name] extends { readonly output: infer S extends Schema }
		? InputOf<S>
		: never;
};

type Responses<C extends Contract> = ResponsesOf<C['definition']['queries']> &
	ResponsesOf<C['definition']['commands']>;

/**
 * Gives the REST response of an operation another form, for the option `transforms` of a gateway: renames, drops or adds
 * fields, or wraps them in an envelope. Errors, GraphQL and gRPC keep the form of the contract, so it hides no secret.
 *
 * @param form `output` describes the new form in OpenAPI, and drops the fields that it does not know. `map` makes the new
 *   form from the operation's result as JSON. If it throws or returns a value that does not match, the client gets 500.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the operation has no route, no output, or a streaming result.
 * @example
 * transform(Orders, 'get', { output: z.object({ data: Order }), map: (order) => ({ data: order }) })
 */
export function transform<
	C extends Contract,
	const Name extends keyof Responses<C> & string,
	Output extends Schema,
>(
	contract: C,
	name: Name,
	form: {
		readonly output: Output;
		readonly map: (response: Responses<C>[Name], call: TransformCall) => InputOf<Output>;
	},
): Transform {
	const operation = contract.operations.get(name);
	if (operation?.http === undefined || operation.output === undefined || operation.streaming) {
		reject(
			`${contract.name}.${name}`,
			'it needs an operation with `http` and an `output` that is no stream',
		);
	}
	if (
		operation.http.responseHeaderNames.size > 0 ||
		operation.http.responseBodyField !== undefined
	) {
		reject(
			operation.address,
			'its binding has `responseHeaders` or `responseBody`, which shape the response already',
		);
	}
	return { address: operation.address, output: wireSchema(form.output), map: form.map };
}

/**
 * Returns contracts whose operations have the outputs that clients of REST get, for `openApiDocument`.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: an operation is in none of the contracts, or has two transforms.
 */
export function transformedContracts(
	contracts: readonly Contract[],
	transforms: readonly Transform[],
): readonly Contract[] {
	const unused = Map.groupBy(transforms, ({ address }) => address);
	const described = (operation: Operation): Operation => {
		const [first, second] = unused.get(operation.address) ?? [];
		if (second !== undefined) reject(operation.address, 'the operation has another one');
		unused.delete(operation.address);
		return first === undefined ? operation : { ...operation, output: first.output };
	};
	const all = contracts.map((contract) => ({
		...contract,
		operations: new Map([...contract.operations].map(([name, one]) => [name, described(one)])),
	}));
	for (const address of unused.keys()) reject(address, 'the app has no such operation');
	return all;
}

/** Returns the new form of a result as JSON. Rejects if the function throws or returns a value that does not match. */
export async function transformed(
	{ address, output, map }: Transform,
	response: unknown,
	call: TransformCall,
): Promise<unknown> {
	const result = map(response as never, call);
	const checked = await output.check(result);
	if (checked.issues === undefined) return wireForm(output, result, checked.value);
	const [issue] = checked.issues;
	throw new TypeError(
		`The transform of ${address} does not match its output at '${issue?.path}': ${issue?.message}`,
	);
}

function reject(operation: string, reason: string): never {
	throw new FlotillaError(
		'FLOTILLA_CONFIGURATION',
		`The transform of ${operation} is invalid: ${reason}.`,
	);
}
