import { z } from 'zod';
import { type ErrorOf, error } from '../definition.ts';

type StatusName =
	| 'invalidArgument'
	| 'notFound'
	| 'alreadyExists'
	| 'permissionDenied'
	| 'failedPrecondition'
	| 'aborted'
	| 'outOfRange'
	| 'unauthenticated';

const Status = z.object({ message: z.string() }).meta({ id: 'GrpcStatus' });

/**
 * The statuses by which a gRPC method rejects a request, as declared errors: `throw errors.notFound({ message })`. In a contract
 * with `grpc`, any error with the name of a status travels as that status.
 *
 * @see https://grpc.io/docs/guides/status-codes/
 */
export const errors: Readonly<Record<StatusName, ErrorOf<z.ZodObject<{ message: z.ZodString }>>>> =
	{
		invalidArgument: error(Status, { status: 400 }),
		notFound: error(Status, { status: 404 }),
		alreadyExists: error(Status, { status: 409 }),
		permissionDenied: error(Status, { status: 403 }),
		failedPrecondition: error(Status, { status: 400 }),
		aborted: error(Status, { status: 409 }),
		outOfRange: error(Status, { status: 400 }),
		unauthenticated: error(Status, { status: 401 }),
	};
