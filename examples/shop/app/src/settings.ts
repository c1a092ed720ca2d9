import { z } from 'zod';
import { defaultOptions } from './app.ts';

/** The settings of the shop: in flotilla.config.ts, by `SHOP_` variables, or by arguments. */
export const Settings = z.object({
	port: z
		.int()
		.min(0)
		.max(65_535)
		.default(8080)
		.describe('Where it listens; 0 lets the operating system choose.'),
	host: z.string().min(1).default('127.0.0.1').describe('The address it listens on.'),
	tls: z
		.string()
		.min(1)
		.optional()
		.describe('A PEM file with a certificate and its key, with which it speaks HTTPS.'),
	trustedProxies: z
		.string()
		.default('')
		.describe('The proxies in front of it, as addresses or subnets with commas between them.'),
	requestsPerMinute: z
		.int()
		.min(2)
		.max(1_000_000)
		.default(1_200)
		.describe('How many requests an address may send in a minute, and a customer half as many.'),
	data: z.string().min(1).default('.flotilla/shop').describe('The folder that keeps its data.'),
	database: z
		.string()
		.regex(/^postgres(?:ql)?:\/\//)
		.optional()
		.describe('A PostgreSQL server, postgres://..., instead of the embedded SQLite.'),
	member: z.string().min(1).optional().describe('Its name among the members.'),
	members: z
		.string()
		.min(1)
		.optional()
		.describe('Shops on this machine that replicate their data: a=127.0.0.1:7501,b=...,c=...'),
	mailUrl: z
		.url({ protocol: /^https?$/ })
		.optional()
		.describe('The mail server that gets the receipts, instead of a page that shows them.'),
	checkout: z
		.enum(['events', 'saga'])
		.default(defaultOptions.checkout)
		.describe('How an order is settled: by events between the services, or by one saga.'),
	logLevel: z
		.enum(['debug', 'info', 'warn', 'error'])
		.default('info')
		.describe('The least important log lines that are written.'),
	telemetry: z
		.string()
		.regex(/^off$|^https?:\/\//)
		.optional()
		.describe('A collector that gets the telemetry, http://..., or off, instead of its own.'),
	declineAboveMinor: z
		.int()
		.min(0)
		.default(defaultOptions.declineAboveMinor)
		.describe('Payments above this, in cents, are declined.'),
});
export type Settings = z.infer<typeof Settings>;
