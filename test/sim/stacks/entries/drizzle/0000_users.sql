create table users (id serial, name text);
