address: 10.0.0.2
storage: {driver: file, dir: /srv/volumes}
pages: {certFile: /etc/vcn/pages.crt, keyFile: /etc/vcn/pages.key}
