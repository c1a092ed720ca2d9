import { z } from 'zod';
import { meshLimits } from '../limits.ts';

export const ServiceName = z
	.string()
	.regex(/^[a-z][a-z0-9-]{0,39}$/, 'expected the name of a service, without a domain');
export const ReleaseName = z.string().regex(/^[\w.+-]{1,63}$/, 'expected the name of a release');
const Party = z
	.string()
	.regex(
		/^(?:\*|[a-z][a-z0-9-]{0,39})$/,
		"expected '*' or the name of a service, without a domain",
	);
const OperationName = z
	.string()
	.regex(/^[a-z][A-Za-z0-9]{0,39}$/, 'expected the name of an operation');

export const Rule = z.strictObject({
	from: Party,
	to: Party,
	operations: z.array(OperationName).min(1).exactOptional(),
	events: z.literal(true).exactOptional(),
	vouches: z.literal(true).exactOptional(),
});

const Weights = z
	.record(ReleaseName, z.int().min(0))
	.refine(
		(weights) => Object.values(weights).reduce((sum, weight) => sum + weight, 0) === 100,
		'the weights must add up to 100',
	);

export const Policy = z.strictObject({
	domain: z
		.string()
		.max(200)
		.regex(/^[a-z0-9-]+(?:\.[a-z0-9-]+)*$/, 'expected a domain name, such as shop.internal'),
	allow: z.array(Rule).max(meshLimits.rules),
	split: z.record(ServiceName, Weights).exactOptional(),
	external: z.array(ServiceName).exactOptional(),
	enforce: z.boolean().exactOptional(),
});
