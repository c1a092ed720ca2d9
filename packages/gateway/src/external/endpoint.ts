import type { Contract } from 'flotilla';
import type { ContractsLock, ExternalRequest } from 'flotilla/internal';

/** An external server, as the clients of both protocols need it. */
export interface Endpoint {
	readonly contract: Contract;
	/** Without a slash at its end. */
	readonly url: string;
	readonly responseBytes: number;
	/** The source of the field numbers that the contract does not have. */
	readonly lock?: ContractsLock | undefined;
	/** All headers of an attempt that are no fields of its input. */
	headersOf(request: ExternalRequest): Promise<Headers>;
}
