/**
 * For packages that accept calls from outside, such as the gateway and the commands: operations as
 * data, the documents that describe them, and the context of a call.
 *
 * @module
 */

export { admissionLimits } from './call/admission/limits.ts';
export { OutcomeAdmission, type OutcomePlace } from './call/admission/outcome-admission.ts';
export { type AdmissionControl, ProcessAdmission } from './call/admission/process-admission.ts';
export type { NewRequest } from './call/admission/waiting-room.ts';
export { errorMakers } from './call/error-makers.ts';
export { type ExternalClient, type ExternalRequest, isSafeToRepeat } from './call/external-api.ts';
export { isUnrecorded } from './call/invalid-retry.ts';
export { isAdmissionRejection } from './call/retry.ts';
export { bracketPairs, httpRequestOf } from './client/request.ts';
export { Cancellation } from './context/cancellation.ts';
export { isConsistency, Seen } from './context/consistency.ts';
export { uuidV7 } from './context/identifiers.ts';
export { identityOf, isTenant, tenantLengthMax } from './context/principal.ts';
export { TraceContext } from './context/trace-context.ts';
export { asyncApiDocument } from './contract/asyncapi.ts';
export { accountPathOf, checkHttp, isAppHeader } from './contract/check-http.ts';
export { checkUnions } from './contract/check-unions.ts';
export {
	type ContractChange,
	compareLocks,
	type Party,
	parties,
	type Verdict,
} from './contract/compatibility/changes.ts';
export { type Form, formsOf, type LocatedSchema } from './contract/compatibility/forms.ts';
export {
	addFields,
	type ContractsLock,
	fieldNumbers,
	type LockedAggregate,
	type LockedContract,
	type LockedEvent,
	type LockedOperation,
	lockContracts,
} from './contract/compatibility/lock.ts';
export { type ProtocolKind, protocolKind } from './contract/compatibility/protocol-kinds.ts';
export type { LockedUpcasters } from './contract/compatibility/upcasters.ts';
export type { HttpOperation, Operation } from './contract/compile-operations.ts';
export { definitionOf } from './contract/definition-of.ts';
export type { ContractDocument, DocumentOptions } from './contract/document.ts';
export { type FieldPlace, placeOf } from './contract/http-places.ts';
export { basePathOf, contractMediaType, routeTagOf } from './contract/http-shape.ts';
export { jsonSchemaDocument } from './contract/json-schema.ts';
export {
	cookieName,
	type OpenApiOptions,
	openApiDocument,
	responseBodyOf,
} from './contract/openapi.ts';
export { tokenSourcesOfAll } from './contract/openapi-security.ts';
export {
	type ProtobufAnnotations,
	protobufAnnotationsOf,
	protoFieldName,
	wrappedScalars,
} from './contract/protobuf/annotations.ts';
export { capitalized, grpcMethodOf, grpcServiceOf } from './contract/protobuf/grpc-names.ts';
export { type Issue, type JsonSchema, resolveReference, wireSchema } from './contract/schema.ts';
export { missingScope, scopesOf } from './contract/scopes.ts';
export { fitsAny, foreignFields } from './contract/union-values.ts';
export {
	allowedTypes,
	deleteUnknownFields,
	itemSchemas,
	type KnownField,
	keySchemas,
	knownFields,
	unknownFields,
} from './contract/unknown-fields.ts';
export { wireForm } from './contract/wire-form.ts';
export {
	isRoundedInteger,
	parseForeignJson,
	roundingProblem,
} from './database/rows/exact-numbers.ts';
export { isErrorCode } from './errors/error-table.ts';
export { editDistance, nearest } from './errors/nearest.ts';
export { rejectProblems, rejectUnknownOptions } from './errors/unknown-options.ts';
export { InFlight } from './host/in-flight.ts';
export type { SpanShape } from './telemetry/spans.ts';
export { Ejections } from './transport/resilience/ejections.ts';
export { type Rate, RateLimiter } from './transport/resilience/rate-limiter.ts';
