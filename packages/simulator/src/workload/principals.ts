import type { Principal } from 'flotilla';
import type { Operation } from 'flotilla/internal';
import { scopesOf } from 'flotilla/internal';
import type { Choices } from './choices.ts';
import type { Entity } from './entity.ts';
import type { StoredEntities } from './inputs/stored-entities.ts';

const SUBJECTS = ['ada', 'grace', 'edsger'];
export const TENANTS = ['tenant-1', 'tenant-2'] as const;
/** Most calls stay in one tenant, because only those collide. */
const FIRST_TENANT_SHARE = 0.88;
/** The share of a command's calls for the subject that `Permissions` has learned. */
const PERMITTED_SHARE = 0.9;

/** Whether a command seems to create the users that later call as principals. */
export function registersUsers({ kind, auth, name }: Operation): boolean {
	return (
		kind === 'command' &&
		auth === 'public' &&
		/^(?:register|signUp|create(?:User|Account))/i.test(name)
	);
}

/** Chooses on whose behalf a workload calls. */
export class Principals {
	readonly #choices: Choices;
	readonly #given: readonly Principal[] | undefined;
	/** Those of the callers that it makes up. */
	readonly #tenants: readonly (string | undefined)[];
	readonly #registered: string[] = [];
	readonly #stored: StoredEntities | undefined;

	constructor(
		choices: Choices,
		given: readonly Principal[] | undefined,
		{
			usesTenants,
			stored,
		}: { readonly usesTenants: boolean; readonly stored: StoredEntities | undefined },
	) {
		this.#choices = choices;
		this.#given = given;
		this.#stored = stored;
		const known = stored?.tenants ?? [];
		const hasTenants = usesTenants || known.length > 0;
		this.#tenants = hasTenants ? [...known, ...TENANTS].slice(0, TENANTS.length) : [undefined];
	}

	get subjects(): readonly string[] {
		if (this.#given !== undefined) return this.#given.map(({ subject }) => subject);
		const owners = this.#stored?.subjects ?? [];
		if (owners.length > 0)
			return [...new Set([...owners, ...this.#registered, ...SUBJECTS])].slice(0, SUBJECTS.length);
		return this.#registered.length > 0 ? this.#registered : SUBJECTS;
	}

	/** Takes the response of a command that `registersUsers`. */
	registered({ fields }: Entity): void {
		const id = fields.get('id') ?? fields.get('userId');
		if (id !== undefined && this.#registered.length < SUBJECTS.length)
			this.#registered.push(String(id));
	}

	/** Chooses the tenant whose data a call is about. */
	tenant(anchor: Entity | undefined): string | undefined {
		if (anchor?.principal !== undefined) return anchor.principal.tenant;
		if (this.#given !== undefined) return this.#choices.pick(this.#given).tenant;
		return this.#tenants.at(this.#choices.chance(FIRST_TENANT_SHARE) ? 0 : -1);
	}

	/** Chooses a caller: mostly the owner of the data, sometimes a colleague, rarely somebody of another tenant. */
	callerOf(
		operation: Operation,
		tenant: string | undefined,
		anchor: Entity | undefined,
		{ permitted, firstUser }: Readonly<Record<'permitted' | 'firstUser', string | undefined>>,
	): Principal | undefined {
		const choices = this.#choices;
		const { address, auth } = operation;
		if (registersUsers(operation) || (auth === 'public' && choices.chance(0.3))) return undefined;
		const scopes = scopesOf(auth);
		const all = this.#given ?? this.#tenants.flatMap((one) => this.#madeUp(one, scopes));
		const allowed = all.filter((one) => scopes.every((scope) => one.scopes.includes(scope)));
		const colleagues = allowed.filter((one) => one.tenant === tenant);
		const known = colleagues.find(({ subject }) => subject === permitted);
		if (known !== undefined && choices.chance(PERMITTED_SHARE)) return known;
		const owner = firstUser ?? this.#ownerOf(anchor);
		const groups = {
			owner: colleagues.filter(({ subject }) => subject === owner),
			colleague: colleagues.filter(({ subject }) => subject !== owner),
			anybody: allowed.length > 0 ? allowed : all,
		};
		const group = choices.learned(`${address} caller`, [
			['owner', groups.owner.length > 0 ? 6 : 0],
			['colleague', groups.colleague.length > 0 ? 1.5 : 0],
			['anybody', 0.3],
		]);
		return choices.pick(groups[group]);
	}

	/** The other subjects with the same tenant and scopes. */
	colleaguesOf(principal: Principal | undefined): readonly Principal[] {
		if (principal === undefined) return [];
		const { subject, tenant, scopes } = principal;
		return (this.#given ?? this.#madeUp(tenant, scopes))
			.filter((one) => one.subject !== subject && one.tenant === tenant)
			.filter((one) => scopes.every((scope) => one.scopes.includes(scope)))
			.slice(0, SUBJECTS.length - 1);
	}

	/** A caller of another tenant with the same scopes, if there is one. */
	ofOtherTenant(principal: Principal | undefined): Principal | undefined {
		if (principal === undefined) return undefined;
		const { tenant, scopes } = principal;
		return (this.#given ?? this.#tenants.flatMap((one) => this.#madeUp(one, scopes))).find(
			(one) => one.tenant !== tenant && scopes.every((scope) => one.scopes.includes(scope)),
		);
	}

	#madeUp(tenant: string | undefined, scopes: readonly string[]): readonly Principal[] {
		const issuer = this.#stored?.issuer ?? 'simulator';
		const common = { issuer, ...(tenant !== undefined && { tenant }), scopes };
		return this.subjects.map((subject) => ({ subject, ...common }));
	}

	#ownerOf(anchor: Entity | undefined): string | undefined {
		const named = anchor?.fields.values().find((value) => this.subjects.includes(value as string));
		return (named as string | undefined) ?? anchor?.principal?.subject;
	}
}
