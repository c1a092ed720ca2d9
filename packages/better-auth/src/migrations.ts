import type { Migration } from 'flotilla';

/** The tables of Better Auth 1.7 with the plugin `organization`. Those of other plugins are in the migrations of the service. */
export const migrations: readonly Migration[] = [
	{
		name: '0001-better-auth',
		sql: `
create table auth_user (
	id text primary key,
	name text not null,
	email text not null,
	email_verified bigint not null,
	image text,
	created_at text not null,
	updated_at text not null);
create unique index auth_user_email on auth_user (email);
create table auth_session (
	id text primary key,
	expires_at text not null,
	token text not null,
	created_at text not null,
	updated_at text not null,
	ip_address text,
	user_agent text,
	user_id text not null references auth_user (id) on delete cascade,
	active_organization_id text);
create unique index auth_session_token on auth_session (token);
create index auth_session_user_id on auth_session (user_id);
create table auth_account (
	id text primary key,
	account_id text not null,
	provider_id text not null,
	user_id text not null references auth_user (id) on delete cascade,
	access_token text,
	refresh_token text,
	id_token text,
	access_token_expires_at text,
	refresh_token_expires_at text,
	scope text,
	password text,
	created_at text not null,
	updated_at text not null);
create index auth_account_user_id on auth_account (user_id);
create index auth_account_account_id on auth_account (account_id, provider_id);
create table auth_verification (
	id text primary key,
	identifier text not null,
	value text not null,
	expires_at text not null,
	created_at text not null,
	updated_at text not null);
create index auth_verification_identifier on auth_verification (identifier);
create table auth_organization (
	id text primary key,
	name text not null,
	slug text not null,
	logo text,
	created_at text not null,
	metadata text);
create unique index auth_organization_slug on auth_organization (slug);
create table auth_member (
	id text primary key,
	organization_id text not null references auth_organization (id) on delete cascade,
	user_id text not null references auth_user (id) on delete cascade,
	role text not null,
	created_at text not null);
create index auth_member_organization_id on auth_member (organization_id);
create index auth_member_user_id on auth_member (user_id);
create table auth_invitation (
	id text primary key,
	organization_id text not null references auth_organization (id) on delete cascade,
	email text not null,
	role text,
	status text not null,
	expires_at text not null,
	created_at text not null,
	inviter_id text not null references auth_user (id) on delete cascade);
create index auth_invitation_organization_id on auth_invitation (organization_id);
create index auth_invitation_email on auth_invitation (email);
create index auth_invitation_inviter_id on auth_invitation (inviter_id);
create table auth_rate_limit (
	id text primary key,
	key text not null,
	count bigint not null,
	last_request bigint not null);
create unique index auth_rate_limit_key on auth_rate_limit (key)`,
	},
];
