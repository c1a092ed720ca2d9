import dns from 'node:dns/promises';
import { FlotillaError, type Service } from 'flotilla';
import ipaddr from 'ipaddr.js';
import { z } from 'zod';
import type { NameResolver } from './sender.ts';

/** The options of `webhooks`. */
export interface WebhookOptions {
	/**
	 * The delay before each retry, up to 100 values of 0 ms to 7 days. A random tenth at most is added to each. Default:
	 * 5 s, 5 min, 30 min, and 2, 5, 10, 14, 20 and 24 hours.
	 */
	readonly retryDelaysMs?: readonly number[];
	/** The time for one request, from the lookup to the end of its response: 1 to 60_000. Default: 15_000. */
	readonly timeoutMs?: number;
	/** How long the log keeps a finished delivery after its message was sent, from 1. Default: 30 days. */
	readonly retentionMs?: number;
	/** How many deliveries the log keeps for one endpoint, from 1. Default: 10_000. */
	readonly deliveriesPerEndpoint?: number;
	/** How many endpoints a tenant may have, 1 to 1_000. Default: 10. */
	readonly endpointsPerTenant?: number;
	/** Finds the addresses of endpoints, which are then checked. Default: the name servers of the system. */
	readonly resolver?: NameResolver;
	/** Spreads the tenants over several database servers: `byTenant()` from `flotilla/shards`. */
	readonly sharded?: Service['sharded'] | undefined;
}

const [minuteMs, hourMs, dayMs] = [60_000, 3_600_000, 86_400_000];

const Options = z.strictObject({
	retryDelaysMs: z
		.array(
			z
				.int()
				.min(0)
				.max(7 * dayMs),
		)
		.max(100)
		.default([
			5_000,
			5 * minuteMs,
			30 * minuteMs,
			...[2, 5, 10, 14, 20, 24].map((n) => n * hourMs),
		]),
	timeoutMs: z.int().min(1).max(minuteMs).default(15_000),
	retentionMs: z
		.int()
		.min(1)
		.default(30 * dayMs),
	deliveriesPerEndpoint: z.int().min(1).default(10_000),
	// Ten endpoints with three requests each cannot fill the 32 slots of a lane.
	endpointsPerTenant: z.int().min(1).max(1_000).default(10),
	resolver: z
		.custom<NameResolver>(
			(value) =>
				[Object(value).resolve4, Object(value).resolve6].every((one) => typeof one === 'function'),
			'must have the methods resolve4 and resolve6',
		)
		.optional(),
	sharded: z.unknown().optional(),
});

/** Checks the options, and adds the defaults. */
export function completeOptions(options: WebhookOptions): Required<WebhookOptions> {
	const { data, error } = Options.safeParse(options);
	if (data !== undefined)
		return { ...data, resolver: data.resolver ?? dns, sharded: options.sharded };
	const message = `The options of webhooks() are invalid:\n${z.prettifyError(error)}`;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
}

export const networksIn = (list: string): string[] => list.split(/[\s,]+/).filter(Boolean);

/** The exceptions differ between development and production, so they are settings. */
export const Settings = z.object({
	allowedNetworks: z
		.string()
		.refine(
			(list) =>
				networksIn(list).every(
					(one) => ipaddr.IPv4.isValidCIDRFourPartDecimal(one) || ipaddr.IPv6.isValidCIDR(one),
				),
			'must be networks with commas between them, such as 127.0.0.0/8,::1/128',
		)
		.default(''),
	allowHttp: z.boolean().default(false),
});
