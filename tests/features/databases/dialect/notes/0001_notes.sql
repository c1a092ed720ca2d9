create extension pg_trgm;
create type mood as enum ('sad');
create table notes (
	id uuid primary key default gen_random_uuid(),
	text text not null,
	mood mood
);
