# The output format of benchmarks that have no peer.

# usage: print_figure NAME VALUE UNIT
print_figure() {
  LC_ALL=C printf '{"name":"%s","ours":%.3f,"peer":null,"peer_name":null,"ratio":null,"unit":"%s"}\n' "$@"
}
