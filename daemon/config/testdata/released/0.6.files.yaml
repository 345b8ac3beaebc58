# The fields of this release that do not go with those in 0.6.yaml. It is never changed.
address: 10.0.0.2
storage: {driver: file, dir: /srv/volumes}
pages: {certFile: /etc/vcn/pages.crt, keyFile: /etc/vcn/pages.key}
