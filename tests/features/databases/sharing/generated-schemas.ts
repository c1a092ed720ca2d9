// Schemas in which a value that may depend on the transaction hides somewhere, and the statements that reach it.

/** An expression of type text, and the objects that it needs. Each `#` becomes the number of its table. */
interface Code {
	readonly value: string;
	readonly objects?: string;
}

const plpgsql = (name: string, body: string, returns = 'text'): string =>
	`create function ${name} returns ${returns} language plpgsql as $f$ ${body} $f$;`;

const appended = (isLocal: boolean): string =>
	`set_config('app.marks', coalesce(current_setting('app.marks', true), '') || 'i', ${isLocal})`;

/** Values that differ between runs look like a time, or like `id:7`. The comparison numbers them. */
export const SOURCES = {
	constant: { value: "'plain'::text" },
	sequence: { value: "'id:9000#' || nextval('numbers#')", objects: 'create sequence numbers#;' },
	clock: { value: 'left(clock_timestamp()::text, 2)' },
	now: { value: 'now()::text' },
	currentTimestamp: { value: 'current_timestamp::text' },
	localTimestamp: { value: 'localtimestamp::timestamptz::text' },
	nowAsText: { value: "' Now()'::text::timestamptz::text" },
	transactionId: { value: "'id:' || pg_current_xact_id()" },
	localSetting: { value: appended(true) },
	sessionSetting: {
		value: 'mark#()',
		objects: plpgsql('mark#()', `begin return ${appended(false)}; end`),
	},
	openCursor: {
		value: 'opening#()',
		objects: plpgsql(
			'opening#()',
			"declare c refcursor := 'kept#'; begin open c for select 1; return 'open'; end",
		),
	},
	temporaryTable: {
		value: 'scratch#()',
		objects: plpgsql(
			'scratch#()',
			`begin create temp table if not exists scratch (n int); insert into scratch values (1);
			return (select count(*) from scratch); end`,
		),
	},
} satisfies Record<string, Code>;

/** Ways to hide an expression. */
export const WRAPPERS = {
	none: (value) => ({ value }),
	sqlFunction: (value) => ({
		value: 'wrapped#()',
		objects: `create function wrapped#() returns text language sql as $f$ select ${value} $f$;`,
	}),
	standardBody: (value) => ({
		value: 'wrapped#()',
		objects: `create function wrapped#() returns text begin atomic select ${value}; end;`,
	}),
	recursion: (value) => ({
		value: 'wrapped#(2)',
		objects: plpgsql(
			'wrapped#(depth int)',
			`declare got text; begin
				if depth > 0 then return wrapped#(depth - 1); end if;
				for i in 1..1 loop select ${value} into got; end loop;
				return got;
			end`,
		),
	}),
	dynamicSql: (value) => ({
		value: 'wrapped#()',
		objects: plpgsql(
			'wrapped#()',
			`declare got text; begin execute $q$ select ${value} $q$ into got; return got; end`,
		),
	}),
	defaultArgument: (value) => ({
		value: 'wrapped#()',
		objects: `create function wrapped#(given text default ${value}) returns text return given;`,
	}),
	overloadedBuiltIn: (value) => ({
		value: "lower('a'::side#)",
		objects: `create type side# as enum ('a'); create function lower(side#) returns text return ${value};`,
	}),
	operator: (value) => ({
		value: "'a'::side# - 1",
		objects: `create type side# as enum ('a'); create function wrapped#(side#, int) returns text return ${value};
			create operator - (leftarg = side#, rightarg = int, function = wrapped#);`,
	}),
	cast: (value) => ({
		value: "'a'::side#::text",
		objects: `create type side# as enum ('a'); create function wrapped#(side#) returns text return ${value};
			create cast (side# as text) with function wrapped#;`,
	}),
	aggregate: (value) => ({
		value: 'wrapped#()',
		objects: `create function step#(text, int) returns text return ${value};
			create aggregate last#(int) (sfunc = step#, stype = text);
			create function wrapped#() returns text return (select last#(1));`,
	}),
} satisfies Record<string, (value: string) => Code>;

/** A table `t#`, and a query with one column of text. */
interface Placed {
	readonly objects: string;
	readonly query?: string;
}

const table = (stamp = 'text', rest = ''): string =>
	`create table t# (id int primary key, n int not null check (n < 3), stamp ${stamp}) ${rest};`;

const auditing = (value: string, when: string): string => `
	${plpgsql('audited#()', `begin insert into audit select value, ${value} from counter; return null; end`, 'trigger')}
	create trigger audited ${when} for each row execute function audited#();`;

/** Places from which a statement reaches an expression. */
export const PLACES = {
	statement: (value) => ({ objects: table(), query: `select ${value}` }),
	columnDefault: (value) => ({ objects: table(`text default ${value}`) }),
	uniqueDefault: (value) => ({ objects: table(`text unique default ${value}`) }),
	domainDefault: (value) => ({
		objects: `create domain stamped# as text default ${value}; ${table('stamped#')}`,
	}),
	check: (value) => ({ objects: table(`text check (${value} <> '')`) }),
	beforeTrigger: (value) => ({
		objects: `${table()} ${plpgsql('stamped#()', `begin new.stamp := ${value}; return new; end`, 'trigger')}
			create trigger stamped before insert or update on t# for each row execute function stamped#();`,
	}),
	afterTrigger: (value) => ({ objects: table() + auditing(value, 'after update or delete on t#') }),
	rule: (value) => ({
		objects: `${table()} create rule audited as on delete to t# do also insert into audit select value, ${value} from counter;`,
	}),
	view: (value) => ({
		objects: `${table()} create view inner# as select ${value} as stamp; create view outer# as table inner#;`,
		query: 'select stamp from outer#',
	}),
	writtenView: (value) => ({
		objects: `${table(`text default ${value}`)} create view narrow# as select id, n from t#;`,
		query: 'insert into narrow# (id, n) select 100 + value, 0 from counter returning n::text',
	}),
	cascade: (value) => ({
		objects: `${table()} create table child# (id int references t# on delete cascade);
			${plpgsql('adopt#()', 'begin insert into child# values (new.id); return null; end', 'trigger')}
			create trigger adopt after insert on t# for each row execute function adopt#();
			${auditing(value, 'after delete on child#')}`,
	}),
	partition: (value) => ({
		objects: `${table('text', 'partition by range (id)')} create table part# partition of t# default;
			${auditing(value, 'after insert on part#')}`,
	}),
	computedColumn: (value) => ({
		objects: `${table()} create function computed(t#) returns text return ${value};`,
		query:
			'select min(t.computed) from (select * from t# order by id limit 1) as first join t# t using (id)',
	}),
	deferredKey: () => ({
		objects: `${table()} alter table t# add foreign key (n) references t# initially deferred;`,
	}),
} satisfies Record<string, (value: string) => Placed>;

export interface TableChoice {
	readonly source: keyof typeof SOURCES;
	readonly wrapper: keyof typeof WRAPPERS;
	readonly place: keyof typeof PLACES;
}

export interface Schema {
	readonly script: string;
	/** For each table, the query that its place needs. */
	readonly queries: readonly string[];
}

export function schemaOf(tables: readonly TableChoice[]): Schema {
	const parts = tables.map((choice, index) => {
		const source: Code = SOURCES[choice.source];
		const wrapped: Code = WRAPPERS[choice.wrapper](`(${source.value})`);
		const { objects, query = 'select count(stamp)::text from t#' }: Placed = PLACES[choice.place](
			`(${wrapped.value})`,
		);
		const numbered = (text: string): string => text.replaceAll('#', String(index));
		return {
			script: numbered([source.objects, wrapped.objects, objects].join('\n')),
			query: numbered(query),
		};
	});
	const common = `
		create table flotilla_turn ();
		create table counter (value int); insert into counter values (0);
		create table turns (turn int);
		create table audit (turn int, stamp text);`;
	return {
		script: [common, ...parts.map(({ script }) => script)].join('\n'),
		queries: parts.map(({ query }) => query),
	};
}
