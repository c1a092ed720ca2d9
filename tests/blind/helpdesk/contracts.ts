import { contract } from 'flotilla';
import { z } from 'zod';

const None = z.object({});
const id = z.int().min(1);
const ByTicket = z.object({ ticketId: id });
// An ordering key must be text, so events carry the reference that customers see.
const AboutTicket = ByTicket.extend({ reference: z.string() });
export const about = (ticketId: number) => ({ ticketId, reference: `T-${ticketId}` });
const NewTicket = z.object({
	subject: z.string().regex(/^[\w .,?-]{1,80}$/),
	budgetHours: z.int().min(1).max(8),
});
export const Ticket = NewTicket.extend({
	id,
	status: z.enum(['draft', 'queued', 'assigned', 'resolved', 'closed', 'withdrawn']),
	agentId: id.optional(),
	workedHours: z.int(),
});
const errors = { notFound: None, wrongStatus: None };

export const Tickets = contract('tickets', {
	version: 1,
	queries: { mine: { output: z.array(Ticket), http: 'GET /tickets', auth: 'user' } },
	commands: {
		open: {
			input: NewTicket,
			output: Ticket,
			errors: { tooFewHours: None },
			http: 'POST /tickets',
			auth: 'user',
		},
		logWork: {
			input: ByTicket.extend({ hours: z.int().min(1).max(8) }),
			errors: { ...errors, overBudget: None },
			http: 'POST /tickets/{ticketId}/work',
			auth: 'agent',
		},
		resolve: { input: ByTicket, errors, http: 'POST /tickets/{ticketId}/resolve', auth: 'agent' },
		reopen: { input: ByTicket, errors, http: 'POST /tickets/{ticketId}/reopen', auth: 'user' },
		withdraw: { input: ByTicket, errors, http: 'POST /tickets/{ticketId}/withdraw', auth: 'user' },
		checkSla: { input: ByTicket.extend({ round: z.int() }) },
		autoClose: { input: ByTicket.extend({ round: z.int() }) },
	},
	events: {
		queued: { data: AboutTicket.extend({ round: z.int() }), key: 'reference' },
		resolved: { data: AboutTicket, key: 'reference' },
		breached: { data: AboutTicket.extend({ customer: z.string() }), key: 'reference' },
		ended: { data: AboutTicket.extend({ workedHours: z.int() }), key: 'reference' },
	},
});

const NewAgent = z.object({
	name: z.string().regex(/^[\w .-]{1,40}$/),
	capacity: z.int().min(1).max(5),
});
export const Agent = NewAgent.extend({ id, openTickets: z.int() });

export const Agents = contract('agents', {
	version: 1,
	queries: { list: { output: z.array(Agent), http: 'GET /agents', auth: 'agent' } },
	commands: {
		hire: { input: NewAgent, output: Agent, http: 'POST /agents', auth: 'operator' },
		handOver: {
			input: ByTicket.extend({ agentId: id }),
			errors: { notFound: None, atCapacity: None },
			http: 'POST /handovers',
			auth: 'agent',
		},
		dispatch: {},
	},
	events: {
		assigned: { data: AboutTicket.extend({ agentId: id, round: z.int() }), key: 'reference' },
	},
});

export const Balance = z.object({ availableHours: z.int() });

export const Hours = contract('hours', {
	version: 1,
	queries: { balance: { output: Balance, http: 'GET /hours', auth: 'user' } },
	commands: {
		buy: {
			input: z.object({ hours: z.int().min(1).max(100) }),
			output: Balance,
			http: 'POST /hours',
			auth: 'user',
		},
		reserve: {
			input: ByTicket.extend({ customer: z.string(), hours: z.int().min(1) }),
			errors: { tooFewHours: None },
		},
		release: { input: ByTicket },
	},
});
