# The images of `rehearse --kubelet`, which reaches no registry; sourced in the folder of `with-kubernetes`.

export STORAGE_DRIVER=vfs

# Gives containerd an image of buildah. usage: import_image IMAGE NAME
import_image() {
  buildah push --quiet "$1" "docker-archive:image.tar:$2"
  ctr images import image.tar >/dev/null
  rm image.tar
}

# usage: import_root FOLDER NAME BUILDAH_CONFIG_FLAG...
import_root() {
  local container
  container=$(buildah from scratch)
  buildah copy --quiet "$container" "$1" /
  buildah config "${@:3}" "$container"
  import_image "$(buildah commit --quiet --rm "$container")" "$2"
}

# Ours as it is shipped; Debian's programs stand in for the other two.
import_images() {
  local programs
  "$project/cluster/image/build"
  import_image "$(buildah images --quiet)" registry.example.org/amas:0.1.0
  "$project/cluster/image/make-root" pause /bin/sleep
  import_root pause localhost/pause:1 --entrypoint '["/bin/sleep", "infinity"]'
  programs=$(postgres_programs)
  "$project/cluster/image/make-root" postgres /bin/sh /usr/bin/{cat,chmod,cp,date,flock,head,locale,ls,mkdir,mv,rm,sha256sum,sleep,sync,xargs} "$programs"/*
  cp -r --parents "${programs%/bin}"/lib/*.so /usr/share/postgresql postgres
  cp "$project/cluster/checks/postgres-entrypoint" postgres/bin
  import_root postgres docker.io/library/postgres:15-bookworm --env "PATH=$programs:/usr/bin:/bin" --entrypoint '["postgres-entrypoint"]'
}
