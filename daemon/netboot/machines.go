package netboot

import (
	"crypto/rand"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"path/filepath"
	"time"

	"vcn/api"
	"vcn/daemon/netboot/wire"
)

const (
	reportBytesMax = 1 << 20
	sameBoot       = 10 * time.Second // a loader may ask twice
	silentMax      = 30 * time.Second // after which another installer may come in place of the first
)

var (
	errUnknown = errors.New("nobody has ordered this machine")
	errClaimed = errors.New("another machine came first with this hardware address")
)

// newBoot makes a key for one boot of a machine.
func (s *Service) newBoot(mac string) (out order, err error) {
	err = s.orders.change(func(all map[string]*order) error {
		o := all[mac]
		if o == nil || !o.open() {
			return errUnknown
		}
		switch quiet := time.Since(o.seen); {
		case o.Claim != "" && quiet < silentMax:
			return errClaimed
		case o.Claim != "" || quiet >= sameBoot:
			o.Key, o.Claim = rand.Text(), ""
		}
		o.seen, out = time.Now(), *o
		return nil
	})
	return out, err
}

func (s *Service) filesHandler() http.Handler {
	mux := http.NewServeMux()
	for path, name := range map[string]string{"/vmlinuz": "vmlinuz", "/initrd": initrdName, "/image": imageName} {
		mux.HandleFunc("GET "+path, func(w http.ResponseWriter, r *http.Request) {
			http.ServeFile(w, r, filepath.Join(s.image.Dir, name))
		})
	}
	mux.HandleFunc("GET /grub/{mac}", func(w http.ResponseWriter, r *http.Request) {
		text, err := s.loaderConfig(r.PathValue("mac"), true)
		if err != nil {
			http.Error(w, err.Error(), http.StatusNotFound)
			return
		}
		w.Header().Set("Content-Length", fmt.Sprint(len(text)))
		_, _ = io.WriteString(w, text)
	})
	return mux
}

func (s *Service) machinesHandler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("POST "+wire.PathMachine, func(w http.ResponseWriter, r *http.Request) {
		var rep wire.Report
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, reportBytesMax)).Decode(&rep); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		task, err := s.task(rep)
		if err != nil {
			s.log.Warn("refused a machine", "mac", rep.MAC, "from", r.RemoteAddr, "err", err)
			http.Error(w, err.Error(), http.StatusForbidden)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(task)
	})
	return mux
}

// task takes a machine's report, and says what it shall do next.
func (s *Service) task(r wire.Report) (task wire.Task, err error) {
	err = s.orders.change(func(all map[string]*order) error {
		o := all[r.MAC]
		if o == nil {
			task.Stop = errUnknown.Error()
			return nil
		}
		if o.Key == "" || subtle.ConstantTimeCompare([]byte(o.Key), []byte(r.Key)) == 0 {
			return errUnknown
		}
		if o.Claim == "" {
			o.Claim = r.Claim
		}
		if subtle.ConstantTimeCompare([]byte(o.Claim), []byte(r.Claim)) == 0 {
			o.Message = "two machines report with this hardware address; one was refused"
			return nil
		}
		o.seen = time.Now()
		if time.Now().After(o.Expires) {
			task.Stop = "its time is over: order it again"
			return nil
		}
		return s.advance(o, r, &task)
	})
	return task, err
}

// advance follows a machine through its steps.
func (s *Service) advance(o *order, r wire.Report, task *wire.Task) error {
	image, ready := s.image.ready()
	if !ready {
		return errors.New(s.image.says())
	}
	switch r.Step {
	case wire.StepLooks:
		o.Disks = shownDisks(r.Disks)
		d, missing := chooseDisk(o.InstallRequest, r.Disks)
		if missing != "" {
			o.enter(api.InstallAsking, missing)
			return nil
		}
		// Should the machine start again in the middle, what is on this disk is ours.
		o.Disk, o.Erase = d.Path, &api.EraseDisk{Model: d.Model, Size: gib(d.Bytes)}
		o.Percent = 0
		o.enter(api.InstallWriting, d.Path)
		task.Write = &wire.Write{Disk: d.Path, URL: "http://" + s.files() + "/image", SHA256: image.SHA256, Bytes: image.Bytes, DiskBytes: image.DiskBytes}
	case wire.StepWrites:
		o.Percent = int(r.Done * 100 / max(image.Bytes, 1))
	case wire.StepWritten:
		address, err := netip.ParsePrefix(r.Network.Address)
		if o.Address != "" {
			address, err = netip.ParsePrefix(o.Address)
		}
		if err != nil {
			return fmt.Errorf("read the machine's address: %w", err)
		}
		conf, err := s.cfg.HostConfig(o.InstallRequest, address.Addr().String())
		if err != nil {
			return err
		}
		o.Given, o.Percent = true, 100
		o.enter(api.InstallWriting, o.Disk+" becomes bootable")
		task.Files = systemFiles(*o, r.Network, s.cfg.Underlay.MTU, conf)
	case wire.StepBoots:
		o.Token = ""
		o.enter(api.InstallRestarting, "it starts from its disk, and joins")
	case wire.StepFailed:
		s.log.Warn("a machine cannot be installed", "mac", o.MAC, "err", r.Error)
		if o.Given {
			o.enter(api.InstallFailed, r.Error)
		} else {
			o.enter(api.InstallOrdered, "it starts again, because: "+r.Error)
		}
		o.Claim, o.Key = "", ""
	}
	return nil
}
