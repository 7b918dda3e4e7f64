seq -f 'acme requests{user="%g"}' 1 1500 | ./demo
{ seq -f 'acme requests{user="%g"}' 1500 -1 901; seq -f 'globex up{host="%g"}' 1 50; } | ./demo
