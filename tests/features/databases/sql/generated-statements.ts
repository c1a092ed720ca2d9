// Generates SQL from a grammar. Its strings, names and comments look like code.
import * as fc from 'fast-check';

/** `<rule>` stands for one form of that rule. The first form of each rule ends the recursion soonest. */
const GRAMMAR: Readonly<Record<string, readonly string[]>> = {
	statement: [
		'<query>',
		'<change>',
		'with <name> as ( <query> ) <change>',
		'with <name> as ( <change> returning * ) <query>',
		'declare c no scroll cursor for <query>',
		'call <function> ( <value> )',
	],
	change: [
		'delete from <table> where <value>',
		'delete from only <table> d using <source> where <value> returning <results>',
		'insert into <table> ( <name> , b ) values ( <value> , default ) , ( 1 , <value> )',
		'insert into <table> as i <query> on conflict do nothing',
		'insert into <table> default values on conflict ( <name> ) where <value> do update set <name> = <value> where <value>',
		'update <table> set <name> = <value> , ( a , b ) = ( <query> ) from <source> where <value> returning <results>',
		'update <table> u set a [ <value> ] = default',
		'merge into <table> m using <table> s on <value> when matched and <value> then delete when not matched then insert ( a ) values ( <value> )',
	],
	query: [
		'select <results>',
		'select <results> from <source>',
		'select distinct on ( <value> ) <results> from <source> , <source> where <value> order by <value> desc nulls last limit <atom>',
		'select <results> from <source> group by rollup ( <value> ) , <value> having <value> window w as ( partition by <value> )',
		'select <results> from <source> offset 1 rows fetch first 2 rows only for no key update skip locked',
		'( <query> ) union all ( <query> )',
		'values ( <value> ) , ( <value> )',
		'table <table>',
		'( with <name> as materialized ( <query> ) , z ( a ) as ( <query> ) select from <source> )',
		'( with recursive z as ( <query> ) , <name> as ( <query> ) select from z )',
	],
	results: ['<value>', '*', '<value> as from , <results>', '<value> <name>', 't . * , <results>'],
	source: [
		'<table>',
		'<table> as <name>',
		'<source> left outer join <table> on <value>',
		'( <source> join <table> using ( <name> ) )',
		'<source> natural join <table>',
		'lateral ( <query> ) s ( a )',
		'<function> ( <value> ) with ordinality as f ( a <type> )',
	],
	value: [
		'<atom>',
		'<name>',
		'<name> . <name>',
		'<value> <operator> <value>',
		'( <value> ) :: <type>',
		'cast ( <value> as <type> )',
		'<function> ( <value> , b => <value> )',
		'<function> ( )',
		'count ( distinct <value> order by <value> ) filter ( where <value> ) over ( order by <value> rows between 1 preceding and current row )',
		'mode ( ) within group ( order by <value> )',
		'case <value> when <value> then <value> else <value> end',
		'( <value> is not distinct from <atom> )',
		'( <atom> not between <atom> and <atom> )',
		'( <value> not in ( <value> , 2 ) )',
		'( <atom> in ( <query> ) )',
		'( <atom> not ilike <string> escape <string> )',
		'( <atom> = any ( array [ <value> ] ) )',
		'( not exists ( <query> ) )',
		'( ( <query> ) )',
		'( <value> ) [ 1 : <value> ] . f',
		'( <atom> at time zone <string> )',
		'coalesce ( <value> , nullif ( <value> , 0 ) )',
		'extract ( epoch from <value> )',
		'substring ( <atom> from <atom> for 2 )',
		'trim ( leading <string> from <value> )',
		'position ( <atom> in <atom> )',
		'timestamp with time zone <string>',
		'interval <string> day to second',
	],
	atom: [
		'1',
		'1.5e-3',
		'.5',
		'$1',
		'null',
		'<string>',
		'current_timestamp',
		'localtimestamp ( 3 )',
		'current_user',
	],
	string: [
		"'a'",
		"'now'",
		"'it''s, now() from t -- '",
		"E'\\' now(), \\\\'",
		"'\\'",
		'$$now(), $a$ from $$',
		"$a$ ' $$ /* $a$",
		"'no'\n'w'",
		"E'\\x6eow'",
		"U&'\\006eow'",
	],
	name: [
		'a',
		'z',
		'Orders',
		'"from"',
		'"a""b, now()"',
		'Élan$1',
		'xmin',
		'key',
		'values',
		'escape',
		'filter',
		'time',
	],
	table: ['t', '<name>', 's . <name>'],
	function: ['f', 'now', 'pg_catalog . now', 's . "F"', 'avg', 'left', 'date'],
	type: [
		'text',
		'double precision',
		'timestamp ( 3 ) with time zone',
		'character varying ( 9 ) [ ]',
		's . mood',
		'integer',
	],
	operator: ['+', '/', '*', '||', '->>', '@>', '?|', 'and', 'or', 'operator ( s . + )', '+-', '!='],
};

const GAPS = [' ', ' ', ' ', ' ', '\n', " /* ' /* now() */ , */ ", ' -- $$ now()\r', '/**/'];
const DEPTH_MAX = 6;

const choices = fc.iterator(fc.noBias(fc.nat()), { minLength: Infinity });

export const generatedStatements: fc.Arbitrary<string> = choices.map((stream) => {
	const pick = <T>(items: readonly T[]): T =>
		items[Number(stream.next().value) % items.length] as T;
	const expand = (form: string, depth: number): string =>
		form.replaceAll(/<(\w+)>/g, (_, rule: string) => {
			const forms = GRAMMAR[rule] as readonly string[];
			const isLeaf = depth >= DEPTH_MAX && ['query', 'results', 'source', 'value'].includes(rule);
			return expand(isLeaf ? (forms[0] as string) : pick(forms), depth + 1);
		});
	return expand('<statement>', pick([0, 2, 3])).replaceAll(/(?<=[(),]) /g, () => pick(GAPS));
});
